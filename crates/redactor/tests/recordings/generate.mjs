// Makes a recording in which a red square and a tone of 1 kHz last for the same second. A seed chooses its
// container, start time, gaps, tracks, rotation, and the changes between its two halves.
// `node generate.mjs SEED` writes it to the current directory, and prints what it is.

import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import { pathToFileURL } from 'node:url';

const CONTAINERS = ['ts', 'mp4', 'mkv', 'mpg', 'mov', 'webm', 'avi', 'ts', 'fragments.mp4', 'flv'];
const SIZES = ['160x90', '320x180', '128x96'];
// Of the picture's width and height.
const SIDE = 0.2;

const ffmpeg = (options) => execFileSync('ffmpeg', `-nostdin -v error -y ${options}`.trim().split(/\s+/), { stdio: 'pipe' });

function choices(seed) {
  let drawn = 0;
  const pick = (...all) => all[createHash('sha256').update(`${seed} ${drawn++}`).digest().readUInt32BE() % all.length];
  const container = CONTAINERS[seed % CONTAINERS.length];
  const is = (names) => names.split(' ').includes(container);
  const [isStream, hasTracks, changes] = [is('ts mpg'), is('ts mp4 mkv mov webm'), !is('webm avi')];
  const halves = (differ, ...all) => (differ ? [pick(...all), pick(...all)] : Array(2).fill(pick(...all)));
  const sound = { webm: 'libopus', avi: pick('pcm_alaw', 'libmp3lame'), mpg: 'mp2' }[container] ?? pick('aac', 'libmp3lame');
  const h264 = `libx264 -preset ultrafast -bf ${pick(0, 2)}`;
  return {
    container,
    picture: { webm: 'libvpx -deadline realtime', avi: 'mpeg4 -q:v 3', mpg: 'mpeg2video -q:v 3' }[container] ?? h264,
    sound,
    rate: is('mpg') ? 25 : pick(10, 25, '30000/1001'),
    start: is('avi') ? 0 : pick(0, 0.4, 2, 600),
    // AVI has no time stamps, so only its picture can be interrupted.
    gap: { track: is('avi') ? 'picture' : pick('picture', 'sound'), from: is('avi') ? 1.2 : pick(0, 1.2), seconds: pick(0, 0.4, 2, 13) },
    jump: isStream ? pick('none', 'none', 'back', 'ahead') : 'none',
    sizes: halves(changes, ...SIZES),
    channels: halves(changes && (isStream || sound !== 'aac'), 1, 2),
    sampleRates: is('webm flv') ? [48_000, 48_000] : halves(isStream, 16_000, 44_100, 48_000),
    degrees: is('mp4 mov fragments.mp4') ? pick(0, 90, 180, 270) : 0,
    // The tracks that have the square and the tone. The others have neither.
    pictures: hasTracks ? pick([true], [true], is('ts') ? [true, false] : [false, true]) : [true],
    sounds: hasTracks ? pick([true], [true, false], [false, true]) : [true],
    corner: [pick(0.1, 0.4, 0.7), pick(0.1, 0.4, 0.7)],
    second: pick(1.6, 3.4, 4.2),
  };
}

/** Returns the options that write the seconds `from` to `to`. */
function part(chosen, half, [from, to], at) {
  const { gap, corner: [x, y], pictures, sounds } = chosen;
  const during = `gte(t,${at})*lt(t,${at + 1})`;
  const kept = (track) => `'not(${Number(gap.track === track)}*gte(t,${gap.from})*lt(t,${gap.from + gap.seconds}))'`;
  // In a program stream, only a frame that begins a packet has a stamp. Noise makes each frame fill one.
  const noise = chosen.container === 'mpg' ? 'noise=c0s=12:c0f=t,' : '';
  const samples = { aac: 1024, libopus: 960, libmp3lame: chosen.sampleRates[half] < 32_000 ? 576 : 1152 }[chosen.sound] ?? 1152;
  const graph = [
    ...pictures.map((has) => `color=gray:${chosen.sizes[half]}:${chosen.rate},trim=${from}:${to},${noise}`
      + `drawbox=iw*${x}:ih*${y}:iw*${SIDE}:ih*${SIDE}:red:fill:enable='${Number(has)}*${during}',select=${kept('picture')}`),
    ...sounds.map((has) => `sine=1000:r=${chosen.sampleRates[half]}:samples_per_frame=256,atrim=${from}:${to},`
      + `volume='${4 * has}*${during}':eval=frame,aselect=${kept('sound')},asetnsamples=${samples}`),
  ];
  const labels = graph.map((_, number) => `[h${half}t${number}]`);
  return `-filter_complex ${graph.map((it, number) => it + labels[number]).join(';')} -map ${labels.join(' -map ')} -fps_mode passthrough
    -c:v ${chosen.picture} -g 12 -threads 1 -c:a ${chosen.sound} -aac_coder fast -ac ${chosen.channels[half]}`;
}

/** Returns the name of the file, the second at which square and tone begin, and the middle of the square in the upright picture. */
export function generate(seed) {
  const chosen = choices(seed);
  const { container, gap, start, degrees, pictures } = chosen;
  const [file, at, middle, end] = [`seed-${seed}.${container}`, ...[chosen.second, 3, 6].map((it) => it + gap.seconds)];
  const marks = pictures.map((has, number) => `-disposition:v:${number} ${has ? 'default' : 0}`).join(' ');
  if (['webm', 'avi'].includes(container)) {
    ffmpeg(`${part(chosen, 0, [0, end], at)} ${marks} -output_ts_offset ${start} ${file}`);
  } else {
    // Each packet gets a stamp, so that the file has its gaps.
    const stream = container === 'mpg' ? '-f mpeg -packetsize 512' : '-f mpegts -pes_payload_size 0';
    const clocks = [0, { none: 0, back: -middle, ahead: 5000 }[chosen.jump]].map((it) => 1 + start + it);
    const spans = [[0, middle], [middle, end]];
    ffmpeg(spans.map((span, half) => `${part(chosen, half, span, at)} -output_ts_offset ${clocks[half]} ${stream} half-${half}`).join(' '));
    fs.writeFileSync('joined', Buffer.concat([0, 1].map((it) => fs.readFileSync(`half-${it}`))));
    const aac = chosen.sound === 'aac' ? '-bsf:a aac_adtstoasc' : '';
    const fragments = container === 'fragments.mp4' ? '-movflags frag_keyframe+delay_moov -frag_duration 30000000 -min_frag_duration 15000000' : '';
    if (['ts', 'mpg'].includes(container)) fs.renameSync('joined', file);
    else {
      ffmpeg(`-analyzeduration 60M -dts_delta_threshold 99 -i joined -map 0 -c copy ${aac} ${marks} ${fragments} -max_interleave_delta 0
        -metadata:s:v rotate=${degrees} -output_ts_offset ${start} ${file}`);
    }
  }
  let [x, y] = chosen.corner.map((it) => it + SIDE / 2);
  for (let turned = 0; turned < degrees; turned += 90) [x, y] = [y, 1 - x];
  return { file, at, x, y, chosen };
}

if (import.meta.url === pathToFileURL(process.argv[1]).href) {
  const { file, at, x, y, chosen } = generate(Number(process.argv[2]));
  console.log(file, at, x, y, JSON.stringify(chosen));
}
