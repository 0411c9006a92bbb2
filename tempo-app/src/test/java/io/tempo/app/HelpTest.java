package io.tempo.app;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class HelpTest {

    @ParameterizedTest
    @ValueSource(strings = {"help", "-help", "--help", "-h"})
    void explainsTheCommands(String argument) {
        Outcome help = Outcome.of(argument);
        assertThat(help.code()).isZero();
        assertThat(help.out()).contains("tempo help flags");
        assertThat(help.out().lines()).hasSizeLessThanOrEqualTo(32);
        for (String command : Main.commandLine().getSubcommands().keySet()) {
            assertThat(help.out()).containsPattern("\n  " + command + " +[A-Z]");
        }
    }

    @Test
    void listsAllFlagsOnRequest() {
        assertThat(Outcome.of("help", "flags").out()).contains("-config.expand-env", "Other flags");
    }

    @Test
    void explainsTheDemo() {
        assertThat(Outcome.of("demo", "--help").out())
                .startsWith("Usage: tempo demo")
                .isEqualTo(Outcome.of("help", "demo").out());
    }

    @Test
    void explainsOneCommand() {
        Outcome help = Outcome.of("help", "query", "search");
        assertThat(help.code()).isZero();
        assertThat(help.out()).contains("tempo query search", "--spss");
    }

    @ParameterizedTest
    @CsvSource({
        "qeury, Did you mean query?",
        "serve, give no command",
        "config.yaml, -config.file=config.yaml",
        "frobnicate, See tempo help",
    })
    void anUnknownCommandGetsOneLineOfAdvice(String word, String advice) {
        Outcome outcome = Outcome.of(word);
        assertThat(outcome.code()).isEqualTo(2);
        assertThat(outcome.err()).hasLineCount(1).contains("query", "blocks", advice);
    }
}
