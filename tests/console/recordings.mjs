// A recording in each format of the table in docs/reference/footage.md.

import { ffmpeg, words } from './harness.mjs';

export const H264 = '-c:v libx264 -preset veryfast -b:v 400k -sc_threshold 0 -c:a aac';
const H265 = '-c:v libx265 -preset ultrafast -x265-params log-level=none:open-gop=0:scenecut=0 -c:a aac';
export const FORMATS = [
  ['MP4, H.264, index last', 'last.mp4', H264],
  ['MP4, H.264, index first', 'first.mp4', `${H264} -movflags faststart`],
  ['MOV, H.264, PCM', 'pcm.mov', `${H264} -c:a pcm_s16le`],
  ['Matroska, H.264', 'h264.mkv', H264],
  ['WebM, VP9', 'vp9.webm', '-c:v libvpx-vp9 -deadline realtime -cpu-used 8 -c:a libopus'],
  ['fragmented MP4, H.264', 'fragments.mp4', `${H264} -movflags frag_keyframe+empty_moov+default_base_moof`],
  ['fragmented MP4 with absolute offsets', 'absolute.mp4', `${H264} -movflags frag_keyframe+empty_moov`],
  ['MPEG-TS, H.264', 'h264.ts', H264],
  ['MP4, H.265', 'h265.mp4', H265],
  ['AVI, MPEG-4', 'mpeg4.avi', '-c:v mpeg4 -q:v 4 -c:a libmp3lame'],
  ['MPEG-PS, MPEG-2', 'mpeg2.mpg', '-c:v mpeg2video -q:v 4 -c:a mp2'],
];

/**
 * Makes 200 frames without colours, because players guess the colour space differently.
 * @type {(file: string, options: string) => Promise<unknown>}
 */
export const record = (file, options) =>
  ffmpeg(words(`-f lavfi -i testsrc2=s=320x240:r=25:d=8,hue=s=0 -f lavfi -i sine=d=8 -g 50 ${options} ${file}`));
