/** Repeats a request while its view is open and the page is visible. The next request waits for the previous response, and a missing right ends it. */
export class Poll {
  #pause;
  #run = 0;

  /** @param pause the milliseconds between a response and the next request. */
  constructor(pause) { this.#pause = pause; }

  /** Replaces the request. A late response to the previous one is dropped. */
  async start(request, show, fail) {
    const run = ++this.#run;
    for (let isFirst = true; run === this.#run; isFirst = false) {
      if (isFirst || !document.hidden) {
        await request().then(response => run === this.#run && show(response), error => {
          if (run !== this.#run) return;
          if (error.status === 403) this.stop();
          fail(error);
        });
      }
      await new Promise(resume => setTimeout(resume, this.#pause));
    }
  }

  stop() { this.#run++; }
}
