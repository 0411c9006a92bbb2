import { visible } from '../api/values';
import { LongText } from './LongText';

export function StackTrace({ text }: { text: string }) {
  return (
    <pre class="stack">
      <LongText text={text} draw={wrapped} />
    </pre>
  );
}

/** Long frames wrap between the parts of a name and before the file, never within `File.java:35`. */
function wrapped(text: string) {
  return visible(text)
    .split(/(?=\()|(?<=\.)(?![\w$]+:\d)/)
    .map((part) => (
      <>
        {part}
        <wbr />
      </>
    ));
}
