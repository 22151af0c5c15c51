// The dialog that confirms every action.
import { Change } from './change.js';
import { $, h, say } from './dom.js';
import { announce, announceOutcome, visit } from './visit.js';

// A key that is held down would otherwise press each button that receives the focus.
addEventListener('keydown', event => {
  if (event.repeat && event.key === 'Enter' && !event.target.matches('textarea')) event.preventDefault();
}, { capture: true });

/**
 * Sends a request after the user confirms it. Navigation closes the dialog, and the outcome of a request in flight then appears above the view.
 * @param question names the action and its subject.
 * @param request is passed to `Change.send`. Without it, the dialog only confirms.
 * @param done receives the text of a successful response, unless the user has navigated.
 * @param fields the inputs by their labels.
 * @param conflict explains a failed precondition.
 * @param late replaces the report of a success after the user has navigated.
 * @param lateResult does that with an element, which it builds from the text of the response.
 */
export function decide(question, request, done, { fields = {}, conflict, late, lateResult } = {}) {
  if ($('dialog[open]')) return;
  const [left, change] = [visit(), new Change()];
  const said = h('p', { role: 'alert' });
  // The second click of a double click may land on a button that the first one has opened.
  const button = (text, style, click) => h('button', { type: 'button', class: style, click: event => event.detail < 2 && click() }, text);
  const [yes, no] = [button('Yes', null, confirm), button('No', 'quiet', close)];
  const controls = [...Object.values(fields), no, yes];
  const dialog = h('dialog', { 'aria-label': 'Are you sure?', input: () => change.edited(), cancel: event => no.disabled && event.preventDefault() },
    h('p', {}, question), ...Object.entries(fields).map(([label, field]) => h('label', {}, label, field)), said, h('div', { class: 'buttons' }, yes, no));
  dialog.addEventListener('close', close);
  left.addEventListener('abort', close);
  controls[0].autofocus = true;
  document.body.append(dialog);
  dialog.showModal();

  function close() {
    left.removeEventListener('abort', close);
    dialog.close();
    dialog.remove();
  }

  function show(text, isBusy) {
    for (const control of controls) control.disabled = isBusy;
    dialog.setAttribute('closedby', isBusy ? 'none' : 'closerequest');
    said.className = isBusy ? 'soft' : 'bad';
    say(said, text);
  }

  async function confirm() {
    show('Waiting for the response. The request can no longer be canceled.', true);
    const { text, problem } = request ? await change.send(request, conflict) : {};
    if (left.aborted && !problem && lateResult) return announce(lateResult(text));
    if (left.aborted || (problem && !dialog.open)) return announceOutcome(question, problem ?? late);
    if (problem) {
      show(problem, false);
      return controls[0].focus();
    }
    close();
    await done?.(text);
  }
}
