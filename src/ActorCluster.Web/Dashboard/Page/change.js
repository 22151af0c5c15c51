// Sends a request that changes something, and never reports more about its outcome than is known.

const newKey = () => crypto.getRandomValues(new Uint32Array(4)).join('-');

/** One intended change, which the user may send again after a failure. Its idempotency key makes it take effect once. */
export class Change {
  #key = newKey();
  #isUncertain = false;

  /** Call this when the user edits the request, because a key stands for one request. */
  edited() { this.#key = newKey(); }

  /**
   * `request` receives the headers to send and returns the response, or throws if the input is invalid. `conflict` explains a failed precondition.
   * @returns the `text` of a successful response, or the `problem`.
   */
  async send(request, conflict) {
    let pending, response, text;
    try {
      pending = request({ 'Idempotency-Key': this.#key });
    } catch (error) {
      return { problem: error.message };
    }
    try {
      response = await pending;
      text = await response.text();
    } catch (error) {
      return error instanceof NotSent ? { problem: error.message } : this.#unknown('The node did not respond.');
    }
    if (response.ok) return { text };
    const { message = `The node returned status ${response.status}.`, outcome } = problemOf(text);
    // A proxy's error page has no outcome.
    if (outcome === 'Unknown' || (!outcome && response.status >= 500)) return this.#unknown(message);
    const problem = response.status === 412 && conflict || message;
    if (this.#isUncertain) return { problem: `${closed(problem)} An earlier attempt may have taken effect.`, isUncertain: true };
    this.edited();
    return { problem };
  }

  #unknown(message) {
    this.#isUncertain = true;
    return { problem: `${closed(message)} The request may or may not have taken effect.`, isUncertain: true };
  }
}

/** The failure of a step that prepares a request. */
export class NotSent extends Error {}

const closed = text => /[.?!]$/.test(text) ? text : `${text}.`;

function problemOf(text) {
  try {
    return JSON.parse(text) ?? {};
  } catch {
    return {};
  }
}
