// The queue of a reviewer: the verdict, and what is kept from one recording to the next.

import { formatPosition } from './times.js';

const element = (id) => document.getElementById(id);

export function startReview(player) {
  const speed = element('speed');
  speed.value = sessionStorage.getItem('review-speed') ?? speed.value;
  addEventListener('pagehide', () => sessionStorage.setItem('review-speed', speed.value));

  const form = element('verdict');
  if (!form) return;
  let isOpened = false;
  const update = () => {
    isOpened ||= player.selected.state === 'ready';
    const hasFault = form.querySelector(':checked') !== null;
    const { position } = form.elements;
    if (hasFault && element('fault').hidden) {
      player.play(false);
      position.value = formatPosition(player.moment, 1);
    }
    Object.assign(element('fault'), { hidden: !hasFault, disabled: !hasFault });
    Object.assign(element('pass'), { hidden: hasFault, disabled: hasFault || !isOpened });
    element('unwatched').hidden = isOpened || player.selected.state !== 'stopped';
  };
  form.addEventListener('change', update);
  player.selected.element.addEventListener('statechange', update);
  // A format that the browser cannot show is watched in another program.
  element('external-player').querySelector('form').addEventListener('performed', () => {
    isOpened = true;
    update();
  });
  addEventListener('pageshow', update);
  update();
}
