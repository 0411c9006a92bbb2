package io.tempo.core.load;

import static io.tempo.core.load.LoadTemplate.SPAN_KIND_CLIENT;
import static io.tempo.core.load.LoadTemplate.SPAN_KIND_SERVER;

import java.util.Arrays;
import java.util.SplittableRandom;

/**
 * Generates the traces of conversations with a language model, 100 at a time and of twelve turns
 * each. A request has one turn, with a prompt and a completion of 2 to 100 kB; the last one also
 * has the root span. The texts are random words with the frequencies of a language.
 */
final class GenAiRequests extends RequestWriter {

    private static final int CONVERSATIONS = 100;
    private static final int TURNS = 12;
    private static final int WORD_BITS = 13;
    private static final String[] WORDS = words();

    GenAiRequests(long seed) {
        super(seed);
    }

    private static String[] words() {
        String letters = "eeettaaooiinnsshrdlcumwfgypb";
        SplittableRandom random = new SplittableRandom(1);
        String[] words = new String[1 << WORD_BITS];
        Arrays.setAll(
                words,
                _ -> {
                    StringBuilder word = new StringBuilder();
                    random.ints(random.nextInt(2, 10), 0, letters.length())
                            .forEach(letter -> word.append(letters.charAt(letter)));
                    return word.append(' ').toString();
                });
        return words;
    }

    @Override
    byte[] resource(long number) {
        return LoadTemplate.resource((int) (number % 4));
    }

    @Override
    void writeSpans(long number, long nowNanos) {
        long trace = number / (CONVERSATIONS * TURNS) * CONVERSATIONS + number % CONVERSATIONS;
        long turn = number / CONVERSATIONS % TURNS;
        String prompt = text();
        String completion = text();
        beginSpan(trace, turn + 2, 1, "chat", SPAN_KIND_CLIENT);
        attribute("gen_ai.operation.name", "chat");
        attribute("gen_ai.request.model", "model-" + below(3));
        attribute("gen_ai.response.id", hex());
        attribute("gen_ai.usage.input_tokens", prompt.length() / 4);
        attribute("gen_ai.usage.output_tokens", completion.length() / 4);
        attribute("gen_ai.input.messages", prompt);
        attribute("gen_ai.output.messages", completion);
        endSpan(nowNanos, (500 + below(20_000)) * MILLISECOND);
        if (turn == TURNS - 1) {
            beginSpan(trace, 1, 0, "invoke_agent", SPAN_KIND_SERVER);
            attribute("gen_ai.conversation.id", hex());
            endSpan(nowNanos, (120_000 + below(180_000)) * MILLISECOND);
        }
    }

    private String text() {
        int length = (int) (2_000 * Math.pow(50, below(1_000) / 1_000.0));
        StringBuilder text = new StringBuilder(length + 16);
        while (text.length() < length) {
            // Each doubling of the rank is equally likely, which is close to Zipf's law.
            text.append(WORDS[below(2 << below(WORD_BITS))]);
        }
        return text.toString();
    }
}
