package io.tempo.core.regex;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.re2j.Pattern;

import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

import java.nio.charset.StandardCharsets;
import java.util.Random;

class RequiredTextProperties {

    private static final String[] SYNTAX =
            ("a a b b A k s é 😀 . .* .* * + ? ?? | | ( ( ) ) (?: (?i) (?i: (?P<n> (?-i) [ab] [^a]"
                 + " []a] [[:alpha:]] [)|] [\\]a] [[:a] {0} {2} {0,1} { } ] ^ $ \\. \\| \\b \\w"
                 + " \\x61 \\141 \\pL \\Q \\E")
                    .split(" ");

    private static final String[] TEXT =
            "a a a b b A B k S \u212A \u017F é É 😀 . | ] { ) :".split(" ");

    private static String joined(Random random, String[] parts, int most) {
        StringBuilder text = new StringBuilder();
        for (int i = random.nextInt(most + 1); i > 0; i--) {
            text.append(parts[random.nextInt(parts.length)]);
        }
        return text.toString();
    }

    private static boolean mayMatch(RequiredText required, String text) {
        byte[] bytes = ("a" + text + "b").getBytes(StandardCharsets.UTF_8);
        return required.mayMatch(bytes, 1, bytes.length - 1);
    }

    @Property(tries = 3000)
    void neverRulesOutAMatch(@ForAll long seed) {
        Random random = new Random(seed);
        String pattern = (random.nextInt(3) == 0 ? "(?i)" : "") + joined(random, SYNTAX, 6);
        Pattern regex;
        try {
            regex = Regexes.compile(pattern);
        } catch (IllegalArgumentException invalid) {
            return;
        }
        RequiredText required = RequiredText.of(pattern);
        for (int i = 0; i < 100; i++) {
            String text = joined(random, TEXT, 4);
            if (!mayMatch(required, text)) {
                assertThat(regex.matcher(text).find()).as("%s on %s", pattern, text).isFalse();
            }
        }
    }

    @Example
    void rulesOutTextWithoutTheLiterals() {
        RequiredText sql = RequiredText.of(".*(orders|carts) WHERE id = \\d+");
        assertThat(mayMatch(sql, "FROM carts WHERE id = 7")).isTrue();
        assertThat(mayMatch(sql, "FROM users WHERE id = 7")).isFalse();
        assertThat(mayMatch(sql, "FROM carts WHERE no = 7")).isFalse();
        RequiredText word = RequiredText.of("(?i).*time ?out.*");
        assertThat(mayMatch(word, "read TimeOut")).isTrue();
        assertThat(mayMatch(word, "out of memory")).isFalse();
    }
}
