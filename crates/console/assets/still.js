// Saves the current frame, with a caption that says where it comes from.

import { text } from './session.js';
import { formatPosition } from './times.js';

const WIDTH_MIN = 720;

export async function saveStill(screen) {
  const { video, evidence, blake3, capturedMs } = screen;
  const time = screen.frameTime ?? screen.time;
  const position = formatPosition(screen.start + time, 3);
  const captured = capturedMs === null ? '' : new Date(capturedMs + time * 1000).toISOString();
  const lines = [
    `${evidence}  ${position}  ${captured}`,
    `BLAKE3 ${blake3}`,
    `${text(screen.isVerified ? 'verified' : 'not-verified')}  ${text('entry')} ${screen.layout.log_index}`,
  ];
  const labels = [...screen.element.querySelectorAll('[data-caption]')].filter((it) => it.offsetParent);
  if (labels.length > 0) lines.push(labels.map((it) => it.dataset.caption).join('  '));
  const canvas = document.createElement('canvas');
  canvas.width = Math.max(video.videoWidth, WIDTH_MIN);
  const size = Math.floor(canvas.width / 50);
  canvas.height = video.videoHeight + Math.ceil(size * (1.5 * lines.length + 1));
  const context = canvas.getContext('2d');
  context.fillRect(0, 0, canvas.width, canvas.height);
  // The frame is neither scaled nor covered.
  context.drawImage(video, 0, 0);
  Object.assign(context, { fillStyle: 'white', font: `${size}px monospace` });
  lines.forEach((line, at) => context.fillText(line, size, video.videoHeight + size * 1.5 * (at + 1)));
  const link = document.createElement('a');
  link.href = URL.createObjectURL(await new Promise((resolve) => canvas.toBlob(resolve)));
  link.download = `${evidence}_${position.replaceAll(':', '-')}.png`;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}
