// The one dialog of the page, as a form.
import {h, shown} from './dom.js';

const dialog = document.getElementById('dialog');

// `act` does the work. The dialog stays open and says why, if that fails; else it closes, and `after` is called.
// If `objection` returns a text, the dialog shows it and acts only at a second press.
export function openForm(title, body, act, button, {cancel = 'Cancel', after, objection} = {}) {
  const problem = h('p', {class: 'problem', role: 'alert'});
  // A double click must not confirm an objection.
  const go = h('button', {type: 'submit', onclick: (event) => event.detail > 1 && event.preventDefault()}, button);
  let hasObjected = false;
  const object = (text) => {
    hasObjected = text !== '';
    problem.textContent = text;
    go.textContent = hasObjected ? `${button} anyway` : button;
  };
  const submit = async (event) => {
    event.preventDefault();
    const text = !hasObjected && objection?.();
    if (text) return object(text);
    go.disabled = true;
    problem.textContent = '';
    try {
      await act();
      dialog.close();
      after?.();
    } catch (error) {
      problem.replaceChildren(shown(error.message));
    }
    go.disabled = false;
  };
  dialog.replaceChildren(h('form', {onsubmit: submit, oninput: () => object(''), onclick: ({target}) => target.type === 'button' && object('')}, h('h2', {id: 'dialog-title'}, title), body, problem,
    h('p', {class: 'actions'}, go, h('button', {type: 'button', onclick: () => dialog.close()}, cancel))));
  dialog.showModal();
}
