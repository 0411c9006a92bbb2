package io.tempo.core.regex;

import com.google.re2j.Pattern;

import io.tempo.core.tasks.CancellationPoint;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Makes regular expression matching interruptible, by passing {@link CancellationPoint}s even
 * within one text. A single match can take minutes.
 */
final class InterruptibleText implements CharSequence {

    /**
     * Matches with at most this many steps have no cancellation point inside, and need no decoded
     * text.
     */
    private static final long MAX_STEPS = 32 * CancellationPoint.STEPS;

    private final String text;
    private final int stepsPerCharacter;

    private InterruptibleText(String text, int stepsPerCharacter) {
        this.text = text;
        this.stepsPerCharacter = stepsPerCharacter;
    }

    static boolean matches(Pattern pattern, byte[] utf8, int offset, int length) {
        long steps = (length + 1L) * pattern.programSize();
        if (steps <= MAX_STEPS) {
            CancellationPoint.pass(steps);
            return pattern.matcher(Arrays.copyOfRange(utf8, offset, offset + length)).matches();
        }
        String text = new String(utf8, offset, length, StandardCharsets.UTF_8);
        return pattern.matcher(new InterruptibleText(text, pattern.programSize())).matches();
    }

    @Override
    public char charAt(int index) {
        CancellationPoint.pass(stepsPerCharacter);
        return text.charAt(index);
    }

    @Override
    public int length() {
        return text.length();
    }

    @Override
    public CharSequence subSequence(int start, int end) {
        return text.substring(start, end);
    }

    @Override
    public String toString() {
        return text;
    }
}
