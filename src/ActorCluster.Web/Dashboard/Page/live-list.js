import { Poll } from './poll.js';

/** Keeps the first pages of a list current. A list that cannot be read is emptied, so that old rows never pass for current ones. */
export class LiveList {
  #poll = new Poll(2000);
  #more;
  #show;
  #readPage;
  #shownPages = 0;

  /**
   * @param more the button that adds a page.
   * @param show receives the `items`, whether the list `hasMore`, the `first` page and an `error`. While a new list loads, it has no `first` page.
   */
  constructor(more, show) {
    this.#more = more;
    this.#show = show;
    more.addEventListener('click', () => this.refresh(this.#shownPages + 1));
  }

  /** `readPage` receives the `next` of the previous page, and returns `items` and `next`. */
  start(readPage) {
    this.#readPage = readPage;
    this.#take({ items: [] }, 1);
    this.refresh();
  }

  refresh(pages = this.#shownPages) {
    this.#poll.start(() => read(this.#readPage, pages), list => this.#take(list, pages), error => this.#take({ items: [], error }, pages));
  }

  stop() { this.#poll.stop(); }

  #take(list, pages) {
    this.#shownPages = pages;
    this.#more.hidden = !list.hasMore;
    this.#show(list);
  }
}

async function read(readPage, pages) {
  const first = await readPage();
  const items = [...first.items];
  let { next } = first;
  while (next && --pages > 0) {
    const page = await readPage(next);
    items.push(...page.items);
    next = page.next;
  }
  return { items, first, hasMore: Boolean(next) };
}
