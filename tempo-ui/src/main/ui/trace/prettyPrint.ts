/** Pretty-prints JSON and SQL; other text is unchanged. */
export function prettyPrint(text: string): string {
  if (/^\s*[[{]/.test(text)) {
    return isJson(text) ? indented(text) : text;
  }
  return /^\s*(select|insert|update|delete|with|merge)\s/i.test(text) && !text.trim().includes('\n')
    ? prettySql(text.trim())
    : text;
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** Deeper levels are not indented further, so the result stays linear in the size of the text. */
const DEEPEST = 20;

/** Changes only white space. Parsing and printing would round large numbers and drop repeated keys. */
function indented(json: string): string {
  let depth = 0;
  const line = () => `\n${'  '.repeat(Math.min(DEEPEST, depth))}`;
  return json.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|[[{]\s*[\]}]|[[\]{},:]|\s+/g, (token) => {
    if (token === '{' || token === '[') {
      depth++;
      return token + line();
    }
    if (token === '}' || token === ']') {
      depth--;
      return line() + token;
    }
    return token === ','
      ? token + line()
      : token === ':'
        ? ': '
        : token.startsWith('"')
          ? token
          : token.replace(/\s/g, '');
  });
}

const WORTH_LINES = 60;
const PARTS =
  /'(?:[^']|'')*'|"[^"]*"|`[^`]*`|[()]|\b(?:from|where|(?:(?:left|right|full|inner|cross)\s+(?:outer\s+)?)?join|group\s+by|order\s+by|having|limit|offset|union(?:\s+all)?|values|set|returning|on\s+conflict|for\s+update|and|or)\b/gi;

/** A line for each clause outside of parentheses. */
function prettySql(text: string): string {
  if (text.length < WORTH_LINES) {
    return text;
  }
  let depth = 0;
  return text
    .replace(PARTS, (part, at: number) => {
      if (part === '(' || part === ')') {
        depth += part === '(' ? 1 : -1;
        return part;
      }
      if (depth > 0 || at === 0 || /^['"`]/.test(part)) {
        return part;
      }
      return /^(and|or)$/i.test(part) ? `\n  ${part}` : `\n${part}`;
    })
    .replace(/ +\n/g, '\n');
}
