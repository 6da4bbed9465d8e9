import { Form } from "react-router";

export const TextForm = () => (
  <Form method="post">
    <input name="text" />
    <button type="submit">Save</button>
  </Form>
);
