import { content, SHARED } from "../site.server.js";
import { TextForm } from "../text-form.jsx";

export const headers = () => SHARED;

export const loader = () => content.comment;

export async function action({ request }) {
  content.comment = (await request.formData()).get("text");
  return null;
}

export default function Post({ loaderData }) {
  return (
    <>
      <h1>Post: {loaderData}</h1>
      <TextForm />
    </>
  );
}
