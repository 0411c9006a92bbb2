package io.tempo.core.regex;

import io.tempo.core.model.LittleEndian;
import io.tempo.core.tasks.CancellationPoint;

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

    /** Requires one non-empty literal text. */
    static RequiredText literal(String text) {
        return new Literal(text, false);
    }

    /** A text of ASCII characters, in either case; the Turkish İ and ı count as i. */
    static RequiredText ignoringCase(String text) {
        RequiredText ascii = new Literal(text, true);
        return text.indexOf('i') < 0 && text.indexOf('I') < 0
                ? ascii
                : new Any(List.of(ascii, new Literal("İ", false), new Literal("ı", false)));
    }

    /** Requires all of some conditions; true if there are none. */
    record All(List<RequiredText> parts) implements RequiredText {

        @Override
        public boolean mayMatch(byte[] text, int from, int to) {
            for (RequiredText part : parts) {
                CancellationPoint.pass(1 + (to - from) / Long.BYTES);
                if (!part.mayMatch(text, from, to)) {
                    return false;
                }
            }
            return true;
        }
    }

    /** Requires at least one of some conditions. */
    record Any(List<RequiredText> branches) implements RequiredText {

        @Override
        public boolean mayMatch(byte[] text, int from, int to) {
            for (RequiredText branch : branches) {
                CancellationPoint.pass(1 + (to - from) / Long.BYTES);
                if (branch.mayMatch(text, from, to)) {
                    return true;
                }
            }
            return false;
        }
    }

    /** Requires a literal text. Case is ignored by setting ASCII's lower-case bit. */
    final class Literal implements RequiredText {

        /** The Kelvin sign and the long s match k and s. */
        private static final RequiredText OTHER_CASES =
                new Any(List.of(new Literal("\u212A", false), new Literal("ſ", false)));

        private static final long LOW_BITS = 0x0101_0101_0101_0101L;
        private static final long HIGH_BITS = LOW_BITS << 7;

        private final byte[] bytes;
        private final int caseBit;
        private final boolean hasOtherCases;

        Literal(String text, boolean ignoresCase) {
            this.bytes = text.getBytes(StandardCharsets.UTF_8);
            this.caseBit = ignoresCase ? 0x20 : 0;
            this.hasOtherCases = ignoresCase && text.chars().anyMatch(c -> "kKsS".indexOf(c) >= 0);
            for (int i = 0; i < bytes.length; i++) {
                bytes[i] |= (byte) caseBit;
            }
        }

        @Override
        public boolean mayMatch(byte[] text, int from, int to) {
            int last = bytes.length - 1;
            long cases = LOW_BITS * caseBit;
            long firsts = LOW_BITS * (bytes[0] & 0xFF);
            long lasts = LOW_BITS * (bytes[last] & 0xFF);
            int at = from;
            // Eight places at a time: a byte is zero where the first and the last byte match.
            for (; at < to - last - Long.BYTES; at += Long.BYTES) {
                long differs =
                        ((LittleEndian.getLong(text, at) | cases) ^ firsts)
                                | ((LittleEndian.getLong(text, at + last) | cases) ^ lasts);
                for (long zeros = (differs - LOW_BITS) & ~differs & HIGH_BITS;
                        zeros != 0;
                        zeros &= zeros - 1) {
                    if (isAt(text, at + Long.numberOfTrailingZeros(zeros) / Byte.SIZE)) {
                        return true;
                    }
                }
            }
            for (; at < to - last; at++) {
                if (isAt(text, at)) {
                    return true;
                }
            }
            return hasOtherCases && OTHER_CASES.mayMatch(text, from, to);
        }

        private boolean isAt(byte[] text, int at) {
            int i = 0;
            while (i < bytes.length && (text[at + i] | caseBit) == bytes[i]) {
                i++;
            }
            if (i > 64) {
                CancellationPoint.pass(i);
            }
            return i == bytes.length;
        }
    }
}
