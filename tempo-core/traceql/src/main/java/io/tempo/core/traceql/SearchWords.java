package io.tempo.core.traceql;

import io.tempo.core.columns.ValuePrefilter;
import io.tempo.core.model.TraceId;
import io.tempo.core.regex.RequiredText;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The argument of {@code words("…")}, and the tests of values against it. Each test returns a mask
 * with one bit for each word that the value has. A phrase in quotes counts as one word. Immutable.
 *
 * <p>A text is read once for all words: its bytes are looked up in pairs, and only words that begin
 * with the pair are compared.
 */
public final class SearchWords {

    /** The most distinct words: one for each bit of a mask. */
    public static final int MAX_WORDS = Long.SIZE;

    private static final String OPENING_QUOTES = "\"“„";
    private static final String CLOSING_QUOTES = "\"”“";

    /** Ignored at both ends of a word, because it belongs to the sentence or statement. */
    private static final String PUNCTUATION = ",;:.!?()[]{}'";

    private static final Set<String> FAILURE_WORDS = Set.of("error", "errors", "failed");
    private static final Pattern NUMBER = Pattern.compile("-?\\d{1,20}(\\.\\d{1,20})?");
    private static final Pattern ID = Pattern.compile("[0-9a-f]{15,32}");

    /**
     * The digits on either side of a fraction's point, or between the letters of a hexadecimal id,
     * are no number of their own. Those in an IP address, a version, or a code like B2B4711 or
     * ORD-2026.4711 are.
     */
    private static final Pattern FRACTION_OR_ID =
            Pattern.compile(
                    "(?i)(?<![a-z\\d])((?<!\\w[.-])\\d++\\.0*+\\d++(?![.-]\\d)"
                            + "|(?=[a-f]*+\\d++[a-f]++\\d)[a-f\\d]{8,}+(?![a-z]))");

    private static final int LONGEST_ID = 64;

    private record NumberWord(long bit, double value, boolean isInteger, long integer) {}

    private record IdWord(long bit, TraceId id) {}

    private final String source;
    private final byte[][] words;
    private final long[] byFirstByte = new long[256];
    private final long[] bySecondByte = new long[256];
    private final List<NumberWord> numbers = new ArrayList<>();
    private final List<IdWord> ids = new ArrayList<>();
    private final long failure;
    private final long oneByteWords;
    private final boolean isAscii;

    private SearchWords(String source, List<String> written) {
        this.source = source;
        this.words = new byte[written.size()][];
        long failureWords = 0;
        long shortWords = 0;
        boolean ascii = true;
        for (int i = 0; i < words.length; i++) {
            String word = fold(written.get(i));
            long bit = 1L << i;
            words[i] = word.getBytes(StandardCharsets.UTF_8);
            ascii &= words[i].length == word.length();
            failureWords |= FAILURE_WORDS.contains(word) ? bit : 0;
            addBothCases(byFirstByte, words[i][0], bit);
            if (words[i].length > 1) {
                addBothCases(bySecondByte, words[i][1], bit);
            } else {
                shortWords |= bit;
            }
            if (NUMBER.matcher(word).matches()) {
                numbers.add(number(word, bit));
            }
            if (ID.matcher(word).matches()) {
                ids.add(new IdWord(bit, TraceId.fromHex(word)));
            }
        }
        this.failure = failureWords;
        this.oneByteWords = shortWords;
        this.isAscii = ascii;
    }

    /**
     * Reads the argument.
     *
     * @throws IllegalArgumentException if it has no word, or more than {@link #MAX_WORDS}
     */
    public static SearchWords of(String text) {
        List<String> words = split(text);
        if (words.isEmpty()) {
            throw new IllegalArgumentException("words() needs at least one word");
        }
        if (words.size() > MAX_WORDS) {
            throw new IllegalArgumentException(
                    "words() takes at most %d different words, got %d; a phrase in quotes is one"
                            .formatted(MAX_WORDS, words.size()));
        }
        return new SearchWords(text, words);
    }

    /**
     * The distinct words and phrases of a text, without quotes. A phrase begins with a quote at the
     * start of a word and ends with one at the end of a word. Other quotes are ordinary characters.
     */
    public static List<String> split(String text) {
        Map<String, String> words = new LinkedHashMap<>();
        boolean mayHavePhrase = true;
        int at = 0;
        while (at < text.length()) {
            int end = -1;
            if (mayHavePhrase && OPENING_QUOTES.indexOf(text.charAt(at)) >= 0) {
                end = closingQuote(text, at + 1);
                mayHavePhrase = end >= 0;
            }
            String word;
            if (end >= 0) {
                word = text.substring(at + 1, end);
            } else {
                end = at;
                while (!isBoundary(text, end)) {
                    end++;
                }
                word = withoutPunctuation(text.substring(at, end));
            }
            if (!word.isBlank()) {
                words.putIfAbsent(fold(word), word);
            }
            at = end + 1;
        }
        return List.copyOf(words.values());
    }

    /** The text that {@link #split} reads as these words and phrases. */
    public static String join(List<String> words) {
        return String.join(
                " ",
                words.stream()
                        .map(word -> split(word).equals(List.of(word)) ? word : '"' + word + '"')
                        .toList());
    }

    private static int closingQuote(String text, int from) {
        for (int at = from; at < text.length(); at++) {
            if (CLOSING_QUOTES.indexOf(text.charAt(at)) >= 0 && isBoundary(text, at + 1)) {
                return at;
            }
        }
        return -1;
    }

    private static boolean isBoundary(String text, int at) {
        return at >= text.length()
                || Character.isWhitespace(text.charAt(at))
                || Character.isSpaceChar(text.charAt(at));
    }

    /** Strips the punctuation around a word, unless the word consists only of punctuation. */
    private static String withoutPunctuation(String word) {
        int from = 0;
        int to = word.length();
        while (from < to && isPunctuation(word.charAt(from))) {
            from++;
        }
        while (from < to && isPunctuation(word.charAt(to - 1))) {
            to--;
        }
        return from == to ? word : word.substring(from, to);
    }

    private static boolean isPunctuation(char c) {
        return c == '"' || PUNCTUATION.indexOf(c) >= 0;
    }

    private static String fold(String text) {
        StringBuilder folded = new StringBuilder(text.length());
        text.codePoints()
                .map(c -> Character.toLowerCase(Character.toUpperCase(c)))
                .forEach(folded::appendCodePoint);
        return folded.toString();
    }

    private static void addBothCases(long[] table, byte b, long bit) {
        table[b & 0xFF] |= bit;
        if (b >= 'a' && b <= 'z') {
            table[b - 'a' + 'A'] |= bit;
        }
    }

    private static NumberWord number(String word, long bit) {
        try {
            long integer = Long.parseLong(word);
            return new NumberWord(bit, (double) integer, true, integer);
        } catch (NumberFormatException fractionOrTooLarge) {
            return new NumberWord(bit, Double.parseDouble(word), false, 0);
        }
    }

    /** The argument as it was written. */
    public String source() {
        return source;
    }

    /** Splits this search into one search for each word. */
    public List<SearchWords> each() {
        return split(source).stream()
                .map(word -> new SearchWords(join(List.of(word)), List.of(word)))
                .toList();
    }

    /**
     * Returns a prefilter for values that contain the first word; empty if that depends on more
     * than ASCII bytes or a number.
     */
    public Optional<ValuePrefilter> probe() {
        if (!isAscii || (failure & 1) != 0) {
            return Optional.empty();
        }
        return Optional.of(
                new ValuePrefilter(
                        RequiredText.ignoringCase(new String(words[0], StandardCharsets.UTF_8)),
                        numbers.stream()
                                .filter(number -> number.bit == 1)
                                .mapToDouble(NumberWord::value)
                                .findFirst()));
    }

    /** The number of words. */
    public int count() {
        return words.length;
    }

    /** The mask of all words. */
    public long all() {
        return -1L >>> (Long.SIZE - words.length);
    }

    /** The words that a UTF-8 text contains, in either case and not inside a longer number. */
    public long inText(byte[] text, int offset, int length) {
        int end = offset + length;
        for (int at = offset; at < end; at++) {
            if (text[at] < 0 && (!isAscii || foldsToAscii(text, at, end))) {
                byte[] folded =
                        fold(new String(text, offset, length, StandardCharsets.UTF_8))
                                .getBytes(StandardCharsets.UTF_8);
                return scan(folded, 0, folded.length);
            }
        }
        return scan(text, offset, end);
    }

    /** Whether İ, ı, the long s or the Kelvin sign may begin at a byte. */
    private static boolean foldsToAscii(byte[] text, int at, int end) {
        int pair = at + 1 < end ? (text[at] & 0xFF) << Byte.SIZE | (text[at + 1] & 0xFF) : 0;
        return pair == 0xC4B0 || pair == 0xC4B1 || pair == 0xC5BF || pair == 0xE284;
    }

    private long scan(byte[] text, int from, int to) {
        long found = 0;
        for (int at = from; at < to; at++) {
            long bySecond = at + 1 < to ? bySecondByte[text[at + 1] & 0xFF] : 0;
            long candidates = byFirstByte[text[at] & 0xFF] & (bySecond | oneByteWords) & ~found;
            for (; candidates != 0; candidates &= candidates - 1) {
                int word = Long.numberOfTrailingZeros(candidates);
                found |= isAt(words[word], text, from, at, to) ? 1L << word : 0;
            }
        }
        return found;
    }

    /** The first two bytes are known to match. */
    private static boolean isAt(byte[] word, byte[] text, int from, int at, int to) {
        if (word.length > to - at) {
            return false;
        }
        for (int i = 2; i < word.length; i++) {
            int b = text[at + i];
            if ((b >= 'A' && b <= 'Z' ? b - 'A' + 'a' : b) != word[i]) {
                return false;
            }
        }
        int end = at + word.length;
        boolean cutsNumberAtStart = at > from && isDigit(text[at - 1]) && isDigit(text[at]);
        boolean cutsNumberAtEnd = end < to && isDigit(text[end - 1]) && isDigit(text[end]);
        if (cutsNumberAtStart || cutsNumberAtEnd) {
            return false;
        }
        for (byte b : word) {
            if (!isDigit(b)) {
                return true;
            }
        }
        boolean isJoined =
                (at > from && mayContinueNumber(text[at - 1]))
                        || (end < to && mayContinueNumber(text[end]));
        if (!isJoined) {
            return true;
        }
        int start = Math.max(from, at - LONGEST_ID);
        int length = Math.min(to, end + LONGEST_ID) - start;
        return FRACTION_OR_ID
                .matcher(new String(text, start, length, StandardCharsets.ISO_8859_1))
                .results()
                .noneMatch(one -> one.start() <= at - start && at - start < one.end());
    }

    private static boolean mayContinueNumber(byte b) {
        return b == '.' || HexFormat.isHexDigit(b);
    }

    private static boolean isDigit(byte b) {
        return b >= '0' && b <= '9';
    }

    /** The words that are numbers. */
    public long numbers() {
        return numbers.stream().mapToLong(NumberWord::bit).sum();
    }

    /** The words that are this integer. */
    public long equalTo(long value) {
        long found = 0;
        for (int i = 0; i < numbers.size(); i++) {
            NumberWord number = numbers.get(i);
            found |= number.isInteger && number.integer == value ? number.bit : 0;
        }
        return found;
    }

    /** The words that are this float. */
    public long equalTo(double value) {
        long found = 0;
        for (int i = 0; i < numbers.size(); i++) {
            found |= numbers.get(i).value == value ? numbers.get(i).bit : 0;
        }
        return found;
    }

    /** The words that a span with the status {@code error} has for that reason alone. */
    public long ofFailure() {
        return failure;
    }

    /** Whether a word may be the id of a trace or a span: 15 to 32 hex digits. */
    public boolean hasIds() {
        return !ids.isEmpty();
    }

    /** The words that are this trace id. */
    public long ofTraceId(TraceId id) {
        long found = 0;
        for (int i = 0; i < ids.size(); i++) {
            found |= ids.get(i).id.equals(id) ? ids.get(i).bit : 0;
        }
        return found;
    }

    /** The words that are this span id. */
    public long ofSpanId(long id) {
        long found = 0;
        for (int i = 0; i < ids.size(); i++) {
            TraceId word = ids.get(i).id;
            found |= word.high() == 0 && word.low() == id ? ids.get(i).bit : 0;
        }
        return found;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof SearchWords that && source.equals(that.source);
    }

    @Override
    public int hashCode() {
        return source.hashCode();
    }

    @Override
    public String toString() {
        return source;
    }
}
