package io.tempo.launcher;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.testing.Seeds;

import org.junit.jupiter.api.Test;

import java.util.Random;
import java.util.stream.Collectors;

final class LauncherTest {

    @Test
    void windowsReadsAQuotedArgumentAsItWas() {
        Random random = new Random(Seeds.ofRun());
        for (int i = 0; i < 2000; i++) {
            String argument =
                    random.ints(random.nextInt(8), 0, 6)
                            .mapToObj(n -> "\\\" a*\n".substring(n, n + 1))
                            .collect(Collectors.joining());
            assertThat(parsed(Launcher.quotedForWindows(argument))).isEqualTo(argument);
        }
    }

    /**
     * One argument by the rules of Microsoft's C runtime; all of its text must be within quotes.
     */
    private static String parsed(String line) {
        StringBuilder argument = new StringBuilder();
        boolean isQuoted = false;
        int backslashes = 0;
        for (int i = 0; i < line.length(); i++) {
            char c = line.charAt(i);
            if (c == '\\') {
                backslashes++;
                continue;
            }
            argument.repeat('\\', c == '"' ? backslashes / 2 : backslashes);
            if (c == '"' && backslashes % 2 == 0) {
                isQuoted = !isQuoted;
            } else {
                assertThat(isQuoted).as(line).isTrue();
                argument.append(c);
            }
            backslashes = 0;
        }
        assertThat(isQuoted || backslashes > 0).as(line).isFalse();
        return argument.toString();
    }
}
