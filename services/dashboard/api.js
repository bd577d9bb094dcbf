// The JSON API, and the session's token.

export const session = { user: "", write: false, projects: null, onEnd: () => {} };

async function send(method, path, body, signal) {
  const headers = { Authorization: `Bearer ${localStorage.getItem("token") || ""}` };
  const response = await fetch(`api/${path}`, { method, headers, body, signal });
  if (response.ok) return response;
  const answer = await response.json().catch(() => ({}));
  if (response.status === 401 && path !== "session") session.onEnd();
  throw new Error(answer.error || `HTTP status ${response.status}`);
}

export async function call(method, path, body) {
  return (await send(method, path, body)).json();
}

export function withQuery(path, query) {
  const pairs = Object.entries(query).filter(([, value]) => value);
  return `${path}?${pairs.map(([name, value]) => `${name}=${encodeURIComponent(value)}`).join("&")}`;
}

export const get = (path, query = {}) => call("GET", withQuery(path, query));

export const act = (action, request = {}) => call("POST", `actions/${action}`, JSON.stringify(request));

export async function signIn(request) {
  const answer = await call("POST", "session", JSON.stringify(request));
  localStorage.setItem("token", answer.token);
  Object.assign(session, { user: answer.user, write: answer.write, projects: answer.projects });
}

// Reads server-sent events until the stream ends. EventSource cannot send the token.
export async function follow(path, onEvent, signal) {
  const reader = (await send("GET", path, undefined, signal)).body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  for (let part = await reader.read(); !part.done; part = await reader.read()) {
    const events = (rest + part.value).split("\n\n");
    rest = events.pop();
    for (const event of events) onEvent(JSON.parse(event.slice("data: ".length)));
  }
}

export async function upload(file, onProgress) {
  const part = 1 << 20;
  for (let offset = 0; offset === 0 || offset < file.size; offset += part) {
    const path = `files/${encodeURIComponent(file.name)}?offset=${offset}&size=${file.size}`;
    await call("PUT", path, file.slice(offset, offset + part));
    onProgress(Math.min(1, (offset + part) / file.size));
  }
}
