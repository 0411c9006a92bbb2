import { frameLength, languageOf, type Language } from './languages';
import { libraryOf } from './libraries';

/** A frame, which may have several lines, or a line between the frames. */
export interface Entry {
  /** `omitted` is the runtime's own remark on frames, such as `... 58 more`. */
  kind: 'application' | 'library' | 'omitted' | 'text';
  text: string;
  /** The name of a frame's library. */
  library?: string;
}

/** One exception of a chain. Each line of a stack trace is in one of these lists. */
export interface Thrown {
  /** Its type and message. */
  heading: string[];
  /** The innermost call first. */
  entries: Entry[];
  /** Lines that only say where an exception begins or ends. */
  separators: string[];
}

/** Larger texts are not parsed, since the page would draw them too slowly. */
const MOST = { characters: 200_000, lines: 5000 };

const OMITTED = /^\s*(?:\.\.\. \d+ (?:more|common frames omitted|lines matching)|--- End of stack trace from previous)/;
/** The server puts this line in place of those that it cuts from a long stack trace. */
const GAP = '\t...';
const CAUSED_BY = /^(?:[Cc]aused by| *\[cause\]): /;
const TRACEBACK = 'Traceback (most recent call last):';
const PYTHON_CHAIN = /^(?:The above exception was the direct cause|During handling of the above exception)/;
const PYTHON_GROUP = /^ +\+ Exception Group Traceback/;
const GROUP_BORDER = /^ +\+-[-+]/;
const INNER_EXCEPTION = /^\s*--- End of inner exception stack trace ---/;

/** The exceptions of a stack trace, the innermost cause first; undefined for text in no known format. */
export function parseStackTrace(text: string): Thrown[] | undefined {
  const lines = text.length <= MOST.characters ? text.split(/\r?\n/) : [];
  if (lines.length > MOST.lines) {
    return undefined;
  }
  if (lines.some((line) => PYTHON_GROUP.test(line))) {
    return pythonGroup(lines);
  }
  const language = languageOf(lines);
  switch (language) {
    case undefined:
      return undefined;
    case 'python':
      return splitBefore(lines, PYTHON_CHAIN).map(pythonException);
    case 'dotnet':
      return dotNetExceptions(lines);
    case 'go':
      return [exceptionOf(language, lines)];
    default:
      return splitBefore(lines, CAUSED_BY)
        .map((part) => exceptionOf(language, part))
        .reverse();
  }
}

/** The type and message of an exception, without the words that link it to another. */
export function titleOf({ heading }: Thrown): string {
  return heading
    .join('\n')
    .replace(CAUSED_BY, '')
    .replace(/^ ---> /, '')
    .trim();
}

/** Where an exception was thrown: the innermost frame of the application, or else of a library. */
export function topFrameOf(text: string): string | undefined {
  const entries = parseStackTrace(text)?.flatMap((thrown) => thrown.entries) ?? [];
  const top = entries.find(({ kind }) => kind === 'application') ?? entries.find(({ kind }) => kind === 'library');
  // Go prints the values of the arguments, and both Go and Python a second line.
  return top?.text
    .trim()
    .split('\n')[0]!
    .replace(/\([^()]*0x[^()]*\)$/, '(…)');
}

/** Splits lines into parts, each of which but the first begins with a match. */
function splitBefore(lines: string[], start: RegExp): string[][] {
  const starts = lines.flatMap((line, at) => (at === 0 || start.test(line) ? [at] : []));
  return starts.map((from, i) => lines.slice(from, starts[i + 1]));
}

function entriesOf(language: Language, lines: string[]): Entry[] {
  const entries: Entry[] = [];
  for (let at = 0; at < lines.length;) {
    const length = frameLength(language, lines, at);
    const text = lines.slice(at, (at += Math.max(1, length))).join('\n');
    if (length === 0) {
      // A gap may end within a frame of Python, before its source line.
      const isCut = text === GAP || (language === 'python' && entries.at(-1)?.kind === 'omitted' && /^ {4}/.test(text));
      entries.push({ kind: isCut || OMITTED.test(text) ? 'omitted' : 'text', text });
    } else {
      const library = libraryOf(language, text);
      entries.push(library ? { kind: 'library', text, library } : { kind: 'application', text });
    }
  }
  return entries;
}

/** Removes the lines of text at the start of a list, and returns them. */
function takeText(entries: Entry[]): string[] {
  const end = entries.findIndex(({ kind }) => kind !== 'text');
  return entries.splice(0, end < 0 ? entries.length : end).map(({ text }) => text);
}

function exceptionOf(language: Language, lines: string[]): Thrown {
  const entries = entriesOf(language, lines);
  return { heading: takeText(entries), entries, separators: [] };
}

/** Python prints the cause first, but each exception from its outermost call down to its message. */
function pythonException(lines: string[]): Thrown {
  const isSeparator = (line: string) =>
    (line.endsWith(TRACEBACK) && (line === TRACEBACK || /^[ +]*Exception Group/.test(line))) ||
    PYTHON_CHAIN.test(line) ||
    GROUP_BORDER.test(line);
  const entries = entriesOf(
    'python',
    lines.filter((line) => !isSeparator(line)),
  );
  // A message may contain another traceback, so the frames end at the first text after them.
  const before = takeText(entries);
  const end = entries.findIndex(({ kind }) => kind === 'text');
  const after = entries.splice(end < 0 ? entries.length : end).flatMap(({ text }) => text.split('\n'));
  return { heading: [...before, ...after], entries: entries.reverse(), separators: lines.filter(isSeparator) };
}

/** Python draws a group of exceptions in a box, with its members below it and further indented. */
function pythonGroup(lines: string[]): Thrown[] {
  const depthOf = (part: string[]) => part.find((line) => /^ +\|/.test(line))?.indexOf('|') ?? 0;
  return splitBefore(lines, GROUP_BORDER)
    .sort((a, b) => depthOf(b) - depthOf(a))
    .flatMap((part) =>
      splitBefore(
        part.map((line) => line.replace(/^ +\| ?/, '')),
        PYTHON_CHAIN,
      ),
    )
    .map(pythonException)
    .filter(({ heading, entries }) => entries.length > 0 || heading.some((line) => line.trim()));
}

/** .NET prints all messages, the outermost first, and then the frames of each exception, the innermost first. */
function dotNetExceptions(lines: string[]): Thrown[] {
  const firstFrame = lines.findIndex((line, at) => INNER_EXCEPTION.test(line) || frameLength('dotnet', lines, at) > 0);
  // .NET Framework has all messages in one line.
  const messages = lines.slice(0, firstFrame).flatMap((line) => line.split(/(?= ---> )/));
  const headings = firstFrame > 0 ? splitBefore(messages, /^ ---> /).reverse() : [[]];
  const rest = lines.slice(firstFrame);
  return headings.map((heading, i) => {
    const end = i < headings.length - 1 ? rest.findIndex((line) => INNER_EXCEPTION.test(line)) : -1;
    const entries = entriesOf('dotnet', rest.splice(0, end < 0 ? rest.length : end));
    return { heading, entries, separators: rest.splice(0, 1) };
  });
}
