// Makes footage with real faces for the tests of redaction.

import { execFileSync } from 'node:child_process';

/**
 * Writes an MP4 of 480 by 270 pixels and 10 frames per second, with a tone. Three people sway side by
 * side for the whole time. Their faces stay around x = 80, 240 and 400 at y = 130, and never meet.
 * @param {string} path
 * @param {number} seconds
 */
export function threePeople(path, seconds) {
  const filters = [
    // Forwards and backwards, so that nobody jumps where the clip repeats.
    '[0]trim=end=2,fps=10,crop=110:130:30:0,setsar=1,split[there][back]',
    '[back]reverse[reversed]',
    '[there][reversed]concat,loop=-1:40,setpts=N/10/TB,split=3[first][b][c]',
    '[b]hflip,scale=132:156[second]',
    '[c]hue=s=0.5,scale=88:104[third]',
    'color=0x607080:480x270:10[wall]',
    "[wall][first]overlay='24+10*sin(t)':'62+8*cos(t)'[one]",
    "[one][second]overlay='174+10*sin(t/2)':50[two]",
    "[two][third]overlay='356-10*sin(t)':'76+8*sin(t)'",
  ];
  execFileSync('ffmpeg', [
    '-nostdin', '-y', '-v', 'error', '-i', `${process.env.CUSTOS_FOOTAGE_DIR}/carphone_pristine.mp4`,
    '-f', 'lavfi', '-i', 'sine=440:r=16000', '-filter_complex', filters.join(';'), '-t', String(seconds),
    '-c:v', 'libx264', '-preset', 'ultrafast', '-g', '20', '-pix_fmt', 'yuv420p', '-c:a', 'aac', '-movflags', 'faststart', path,
  ]);
}
