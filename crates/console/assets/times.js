// Times in the zone of the viewer, and positions in a recording.

const pad = (number, digits = 2) => String(number).padStart(digits, '0');

// 2026-04-17 08:30:00
export function localTime(date) {
  const day = `${pad(date.getFullYear(), 4)}-${pad(date.getMonth() + 1)}-${pad(date.getDate())}`;
  return `${day} ${pad(date.getHours())}:${pad(date.getMinutes())}:${pad(date.getSeconds())}`;
}

// The value of an input for date and time.
export function inputValue(date) {
  return Number.isNaN(date.getTime()) ? '' : localTime(date).slice(0, -3).replace(' ', 'T');
}

// 1:05, or with `digits` 1:05.250
export function formatPosition(seconds, digits = 0) {
  const ms = Math.round(Math.max(0, seconds) * 1000);
  const [hours, minutes] = [Math.floor(ms / 3_600_000), Math.floor(ms / 60_000) % 60];
  const front = hours ? `${hours}:${pad(minutes)}` : minutes;
  const fraction = digits ? `.${pad(ms % 1000, 3).slice(0, digits)}` : '';
  return `${front}:${pad(Math.floor(ms / 1000) % 60)}${fraction}`;
}

export function parsePosition(text) {
  return text.trim() ? text.split(/[:：]/).reduce((sum, part) => sum * 60 + Number(part), 0) : NaN;
}

/**
 * Names the zone of the viewer, unless it is that of the agency.
 * @param {Date} date
 */
export function otherZone(date) {
  const minutes = -date.getTimezoneOffset();
  if (minutes === Number(document.body.dataset.utcOffset ?? minutes)) return '';
  return ` UTC${minutes < 0 ? '-' : '+'}${pad(Math.floor(Math.abs(minutes) / 60))}:${pad(Math.abs(minutes) % 60)}`;
}

// Shows each time in the zone of the viewer, with the recorded UTC a click away.
export function localize(root) {
  for (const element of root.querySelectorAll('[data-zone]')) {
    const parts = Intl.DateTimeFormat(document.documentElement.lang, { timeZoneName: 'long' }).formatToParts();
    element.textContent = `(${parts.find((it) => it.type === 'timeZoneName').value})`;
  }
  for (const element of root.querySelectorAll('time[datetime]:not([title])')) {
    const date = new Date(element.dateTime);
    element.title = element.dateTime;
    if (Number.isNaN(date.getTime())) continue;
    const [local, utc] = [localTime(date), `${element.dateTime.slice(0, 19).replace('T', ' ')} UTC`];
    element.textContent = utc;
    if (date.getTimezoneOffset() === 0) continue;
    const original = document.createElement('small');
    original.textContent = `(${utc.slice(utc.startsWith(local.slice(0, 10)) ? 11 : 5)})`;
    element.classList.add('local');
    element.replaceChildren(local, otherZone(date), ' ', original);
  }
}
