// Parts that several views have: a text field, a button, a choice among a few values, and a modal dialog.

import type { ComponentChildren, JSX } from "preact";
import { useEffect, useLayoutEffect, useRef } from "preact/hooks";

interface FieldOf {
  readonly id: string;
  readonly name: string;
  readonly value: string;
  readonly example: string;
  readonly wide?: true;
}

/**
 * A labelled text field in a row of fields. Without `onInput`, the user's text is a draft until the form is submitted.
 * When `value` changes, as after Back, the form's drafts give way to their values.
 */
export const field = (of: FieldOf, onInput?: (value: string) => void): JSX.Element => (
  <Field {...of} onInput={onInput} />
);

function Field(props: FieldOf & { readonly onInput: ((value: string) => void) | undefined }): JSX.Element {
  const { id, name, value, example, wide, onInput } = props;
  const input = useRef<HTMLInputElement>(null);
  useLayoutEffect(() => {
    if (onInput === undefined) input.current?.form?.reset();
  }, [value]);
  return (
    <div class={wide ? "field wide" : "field"}>
      <label for={id}>{name}</label>
      <input
        ref={input}
        id={id}
        name={id}
        type="text"
        {...(onInput ? { value } : { defaultValue: value })}
        placeholder={example}
        autocomplete="off"
        spellcheck={false}
        onInput={(event: Event) => onInput?.((event.currentTarget as HTMLInputElement).value)}
      />
    </div>
  );
}

/** A button that submits no form. `look` is its CSS class. */
export const button = (text: string, onClick: () => void, look?: "primary" | "quiet" | "small"): JSX.Element => (
  <button type="button" class={look} onClick={onClick}>
    {text}
  </button>
);

/** Makes a submit handler that passes the form's values to `handle`, instead of letting the browser send them. */
export const submitted =
  (handle: (values: FormData) => void) =>
  (event: SubmitEvent): void => {
    event.preventDefault();
    handle(new FormData(event.currentTarget as HTMLFormElement));
  };

/** Radio buttons styled as tabs, so that arrow keys work. */
export const tabs = <Value extends string>(
  legend: string,
  options: readonly (readonly [Value, ComponentChildren])[],
  chosen: Value,
  choose: (value: Value) => void,
  { disabled = false } = {},
): JSX.Element => (
  <fieldset class="tabs" disabled={disabled}>
    <legend class="unseen">{legend}</legend>
    {options.map(([value, name]) => (
      <label key={value} class={value === chosen ? "chosen" : ""}>
        <input type="radio" name={legend} checked={value === chosen} onChange={() => choose(value)} />
        {name}
      </label>
    ))}
  </fieldset>
);

interface ModalProps {
  readonly id: string;
  readonly title: string;
  readonly onClose: () => void;
  readonly children: (close: () => void) => ComponentChildren;
}

/** The browser's own modal dialog, which keeps the focus inside, closes on Escape and returns the focus. */
export function Modal({ id, title, onClose, children }: ModalProps): JSX.Element {
  const dialog = useRef<HTMLDialogElement>(null);
  useEffect(() => dialog.current?.showModal(), []);
  return (
    <dialog ref={dialog} class={id} aria-labelledby={`${id}-title`} aria-describedby={`${id}-text`} onClose={onClose}>
      <h2 id={`${id}-title`}>{title}</h2>
      {children(() => dialog.current?.close())}
    </dialog>
  );
}
