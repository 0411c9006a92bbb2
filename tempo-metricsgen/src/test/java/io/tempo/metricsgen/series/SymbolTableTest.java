package io.tempo.metricsgen.series;

import static org.assertj.core.api.Assertions.assertThat;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.Size;
import net.jqwik.api.constraints.StringLength;

import org.junit.jupiter.api.Test;

import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

class SymbolTableTest {

    private final SymbolTable texts = new SymbolTable();

    @Test
    void aTextHasOneNumberAndTheEmptyOneHasZero() {
        assertThat(texts.intern("")).isZero();
        int service = texts.intern("service");
        byte[] source = "xservicex".getBytes(StandardCharsets.UTF_8);

        assertThat(texts.intern(source, 1, 7)).isEqualTo(service);
        assertThat(texts.text(service)).isEqualTo("service");
        assertThat(texts.length(service)).isEqualTo(7);
        byte[] target = new byte[9];
        assertThat(texts.copy(service, target, 2)).isEqualTo(9);
        assertThat(new String(target, 2, 7, StandardCharsets.UTF_8)).isEqualTo("service");
    }

    @Test
    void textsAreOrderedByTheirBytes() {
        int a = texts.intern("Z");
        int b = texts.intern("a");
        int c = texts.intern("é");

        assertThat(texts.compare(a, b)).isNegative();
        assertThat(texts.compare(c, b)).isPositive();
        assertThat(texts.compare(b, b)).isZero();
        assertThat(texts.compare(0, a)).isNegative();
    }

    /** Three generations of texts in which some are given up: the others keep number and text. */
    @Property(tries = 200)
    void numbersStayUntilTheyAreTakenAway(
            @ForAll @Size(max = 300) List<@StringLength(max = 5) String> all) {
        SymbolTable table = new SymbolTable();
        Map<Integer, String> alive = new HashMap<>();
        for (int round = 0; round < 3; round++) {
            for (String text : all) {
                String distinct = text + round;
                int number = table.intern(distinct);
                String utf8 =
                        new String(
                                distinct.getBytes(StandardCharsets.UTF_8), StandardCharsets.UTF_8);
                assertThat(alive.getOrDefault(number, utf8)).isEqualTo(utf8);
                alive.put(number, utf8);
            }
            BitSet used = new BitSet();
            alive.keySet().removeIf(number -> number % 3 == 0);
            alive.keySet().forEach(used::set);
            int generation = table.generation();
            table.keepOnly(used);

            assertThat(table.generation()).isNotEqualTo(generation);
            alive.forEach((number, text) -> assertThat(table.text(number)).isEqualTo(text));
            alive.forEach((number, text) -> assertThat(table.intern(text)).isEqualTo(number));
            assertThat(table.intern("")).isZero();
        }
        assertThat(table.size()).isLessThanOrEqualTo(3 * all.size() + 1);
    }

    @Test
    void memoryOfTextsThatAreGoneIsFreed() {
        for (int round = 0; round < 20; round++) {
            for (int i = 0; i < 1000; i++) {
                texts.intern("a text of round " + round + " with number " + i);
            }
            texts.keepOnly(new BitSet());
        }

        assertThat(texts.size()).isLessThanOrEqualTo(1001);
        assertThat(texts.memoryBytes()).isLessThan(200_000);
    }
}
