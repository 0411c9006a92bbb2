package io.tempo.core.regex;

import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * The literal text that every match of a regular expression contains. Searching for it is much
 * cheaper than running RE2/J, and rules out most values of a selective query. RE2 calls this a
 * prefilter. Immutable.
 */
public sealed interface RequiredText {

    /** Whether UTF-8 text may match; false only if it cannot. */
    boolean mayMatch(byte[] text, int from, int to);

    /** The text that a valid pattern requires; nothing where its syntax is not a common one. */
    static RequiredText of(String pattern) {
        return new RequiredTextScanner(pattern).pattern();
    }

    /** All of some conditions; true if there are none. */
    record All(List<RequiredText> parts) implements RequiredText {

        @Override
        public boolean mayMatch(byte[] text, int from, int to) {
            for (RequiredText part : parts) {
                if (!part.mayMatch(text, from, to)) {
                    return false;
                }
            }
            return true;
        }
    }

    /** One of some conditions. */
    record Any(List<RequiredText> branches) implements RequiredText {

        @Override
        public boolean mayMatch(byte[] text, int from, int to) {
            for (RequiredText branch : branches) {
                if (branch.mayMatch(text, from, to)) {
                    return true;
                }
            }
            return false;
        }
    }

    /** A piece of text. Case is ignored by setting the bit that tells it in ASCII. */
    final class Literal implements RequiredText {

        /** The last bytes of the Kelvin sign and of the long s, which match k and s. */
        private static final byte KELVIN = (byte) 0xAA;

        private static final byte LONG_S = (byte) 0xBF;

        private final byte[] bytes;
        private final int caseBit;

        Literal(String text, boolean ignoresCase) {
            this.bytes = text.getBytes(StandardCharsets.UTF_8);
            this.caseBit = ignoresCase ? 0x20 : 0;
            for (int i = 0; i < bytes.length; i++) {
                bytes[i] |= (byte) caseBit;
            }
        }

        @Override
        public boolean mayMatch(byte[] text, int from, int to) {
            int first = bytes[0];
            for (int at = from; at <= to - bytes.length; at++) {
                if ((text[at] | caseBit) == first && isAt(text, at)) {
                    return true;
                }
            }
            for (int at = from; caseBit != 0 && at < to; at++) {
                if (text[at] == KELVIN || text[at] == LONG_S) {
                    return true;
                }
            }
            return false;
        }

        private boolean isAt(byte[] text, int at) {
            int i = 1;
            while (i < bytes.length && (text[at + i] | caseBit) == bytes[i]) {
                i++;
            }
            return i == bytes.length;
        }
    }
}
