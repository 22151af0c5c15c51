// Calls the API of the node that served the page, under any path prefix.
const root = new URL('..', import.meta.url);

/** Encodes a name as one segment of a path. A browser would resolve "." and "..", and so request something else. */
export function segment(name) {
  if (name === '.' || name === '..') throw new Error(`A browser cannot request the name “${name}”. Use actorctl instead.`);
  return encodeURIComponent(name);
}

export function address(path, parameters = {}) {
  const url = new URL(path, root);
  for (const [name, value] of Object.entries(parameters)) if (value !== undefined && value !== '') url.searchParams.set(name, value);
  return url;
}

/** A dialog cannot be closed while it waits, so a request to a stalled node must end. */
const timeoutMs = 120e3;

/** Sends a request. The header shows the node that its own page sent it, and the public URL behind a reverse proxy. */
export const send = (method, path, parameters, headers, body) =>
  fetch(address(path, parameters), { method, body, headers: { ...headers, 'X-Dashboard-Url': root.href }, signal: AbortSignal.timeout(timeoutMs) });

/** Returns the JSON of a response. If there is no response, or a proxy sent its own error page, the result has only a message. */
export async function bodyOf(response) {
  if (!response) return { message: 'The node is not responding.' };
  return response.json().catch(() => ({ message: `The node returned status ${response.status}.` }));
}

/** Sends a GET request and returns the parsed JSON. Throws an error with the node's message if the request fails. */
export async function ask(path, parameters) {
  let answer;
  try {
    answer = await fetch(address(path, parameters));
  } catch {
    throw new Error('The node is not responding.');
  }
  if (answer.status === 401) location.reload(); // the token is no longer valid; reloading shows the sign-in form
  const text = await answer.text();
  const content = text.startsWith('{') || text.startsWith('[') ? parse(text) : {};
  if (!answer.ok) throw Object.assign(new Error(content.message ?? `The node returned status ${answer.status}.`), { status: answer.status });
  return content;
}

/**
 * Returns a wrapper for the requests of an element that shows one response at a time. Responses can arrive out of order, so the promise
 * of a request that a newer one has superseded never settles.
 */
export function newestOnly() {
  let newest;
  return question => new Promise((resolve, reject) => {
    newest = question;
    question.then(answer => newest === question && resolve(answer), error => newest === question && reject(error));
  });
}

/** Parses JSON without rounding its numbers. */
export const parse = text => JSON.parse(text, exactly);

/** Indents JSON without parsing it into values, which would round numbers, reorder members and drop repeated ones. */
export function indent(text) {
  JSON.parse(text); // Throws if the text is not JSON.
  let depth = 0;
  const line = () => `\n${'  '.repeat(depth)}`;
  return text.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/g, token => {
    switch (token) {
      case '{': case '[': depth++; return token + line();
      case '}': case ']': depth--; return line() + token;
      case ',': return token + line();
      case ':': return ': ';
      default: return token.startsWith('"') ? token : token.replace(/\s/g, '');
    }
  });
}

/** Keeps the source text of a number that would lose precision. Table numbers have up to 38 digits, and JavaScript numbers 17. */
function exactly(_, value, context) {
  return typeof value === 'number' && context?.source && JSON.rawJSON && !same(value, context.source) ? JSON.rawJSON(context.source) : value;
}

const same = (value, source) => String(value) === source || (Math.abs(value) < 1e15 && source.length < 16);
