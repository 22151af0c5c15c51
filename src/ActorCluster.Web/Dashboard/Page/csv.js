// Exports all rows of a list as a CSV file.
import { Progress } from './progress.js';
import { counted } from './words.js';

/** The browser holds the whole export in memory. */
const maxCharacters = 100e6;

/** Matches where a formula would begin. A spreadsheet that splits at semicolons or tabs ignores our quotes, and also splits at line breaks. */
const formula = /(?<=^|[;\t\r\n])(?=[ "]*[=+\-@＝＋－＠])/g;

const isNumber = cell => typeof cell === 'number' || JSON.isRawJSON?.(cell);

export function line(cells) {
  const text = cells.map(cell => {
    const plain = cell === undefined ? '' : typeof cell === 'object' ? JSON.stringify(cell) : String(cell);
    const guarded = isNumber(cell) ? plain : plain.replace(formula, "'");
    return /[",;\t\r\n]/.test(guarded) ? `"${guarded.replaceAll('"', '""')}"` : guarded;
  }).join(',');
  // For such a spreadsheet, a negative number and the following cells are one formula, which must not call a function or a program.
  return `${/^-[^;]*[(|]/.test(text) ? "'" : ''}${text}\r\n`;
}

/**
 * Reads every page of a list, and saves a file only if it is complete.
 * @param readPage receives the `next` of the previous page, and returns `items` and `next`.
 * @param tableOf receives all items, and returns the names of the `columns`, and `rowOf`, which returns the cells of an item.
 */
export async function saveAll(place, name, readPage, tableOf) {
  const progress = new Progress(place, `${name}.csv`);
  const items = [];
  let next, characters = 0;
  const limit = added => {
    if ((characters += added) > maxCharacters) throw new Error(`It would exceed ${maxCharacters / 1e6} MB. Narrow the list, or use actorctl.`);
  };
  try {
    do {
      progress.show(`Read ${counted(items.length, 'row')} …`);
      const page = await readPage(next);
      if (progress.isStopped) throw new Error('It was stopped.');
      limit(JSON.stringify(page.items).length);
      items.push(...page.items);
      next = page.next;
    } while (next);
    characters = 0;
    const { columns, rowOf } = tableOf(items);
    download(`${name}.csv`, ['\ufeff', line(columns), ...items.map(item => {
      const text = line(rowOf(item));
      limit(text.length);
      return text;
    })]);
    progress.end(`Exported ${counted(items.length, 'row')}.`, true);
  } catch (error) {
    progress.end(`Nothing was saved. ${error.message}`, false);
  }
}

function download(name, parts) {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(new Blob(parts, { type: 'text/csv;charset=utf-8' }));
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60000);
}
