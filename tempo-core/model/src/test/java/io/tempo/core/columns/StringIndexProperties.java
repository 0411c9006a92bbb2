package io.tempo.core.columns;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.CharRange;
import net.jqwik.api.constraints.StringLength;

import java.util.List;

final class StringIndexProperties {

    @Property(tries = 200)
    void findsTheFirstOfEqualStrings(
            @ForAll List<@CharRange(from = 'a', to = 'c') @StringLength(max = 4) String> texts,
            @ForAll @CharRange(from = 'a', to = 'c') @StringLength(max = 4) String wanted) {
        StringIndex index =
                new StringIndex(ByteStrings.of(texts.toArray(String[]::new)), texts.size());

        for (int id = 0; id < texts.size(); id++) {
            assertThat(index.add(id)).isEqualTo(texts.indexOf(texts.get(id)));
        }

        assertThat(index.find(wanted.getBytes(UTF_8))).isEqualTo(texts.indexOf(wanted));
    }
}
