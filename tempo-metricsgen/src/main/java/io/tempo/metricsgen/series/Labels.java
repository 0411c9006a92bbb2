package io.tempo.metricsgen.series;

/**
 * The labels of a series, {@code __name__} included, sorted by name (bytewise), each name once and
 * no value empty.
 *
 * @param texts the symbol table of names and values
 * @param pairs numbers of texts: name, value, name, value, …; never copied
 */
public record Labels(SymbolTable texts, int[] pairs) {

    /** How many labels there are. */
    public int size() {
        return pairs.length / 2;
    }

    /** The number of the text that is a label's name. */
    public int name(int label) {
        return pairs[2 * label];
    }

    /** The number of the text that is a label's value. */
    public int value(int label) {
        return pairs[2 * label + 1];
    }

    /** Formats the labels as in PromQL, for logs and tests: {@code {__name__="up", job="x"}}. */
    @Override
    public String toString() {
        StringBuilder text = new StringBuilder("{");
        for (int i = 0; i < size(); i++) {
            text.append(i == 0 ? "" : ", ")
                    .append(texts.text(name(i)))
                    .append("=\"")
                    .append(
                            texts.text(value(i))
                                    .replace("\\", "\\\\")
                                    .replace("\"", "\\\"")
                                    .replace("\n", "\\n"))
                    .append('"');
        }
        return text.append('}').toString();
    }
}
