package io.tempo.querier.job;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;

import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.Size;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;

class ExcludedStoredBlocksProperties {

    private static List<UUID> ids(List<Long> numbers) {
        List<UUID> ids = new ArrayList<>();
        for (int i = 0; i + 1 < numbers.size(); i++) {
            ids.add(new UUID(numbers.get(i), numbers.get(i + 1)));
        }
        return ids;
    }

    @Property(tries = 300)
    void whatIsWrittenIsReadBack(@ForAll @Size(max = 40) List<Long> numbers, @ForAll long other) {
        Set<UUID> ids = new HashSet<>(ids(numbers));
        ExcludedStoredBlocks blocks = ExcludedStoredBlocks.of(ExcludedStoredBlocks.of(ids).toBytes());

        assertThat(blocks).isEqualTo(ExcludedStoredBlocks.of(ids));
        assertThat(blocks.size()).isEqualTo(ids.size());
        assertThat(blocks.toBytes().size()).isEqualTo(16 * ids.size());
        assertThat(ids).allMatch(blocks::contains);
        UUID stranger = new UUID(other, ~other);
        assertThat(blocks.contains(stranger)).isEqualTo(ids.contains(stranger));
    }

    @Example
    void whatIsNoListOfIdsIsRefused() {
        assertThatThrownBy(() -> ExcludedStoredBlocks.of(ByteString.copyFrom(new byte[17])))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("16 bytes");
        ByteString one = ExcludedStoredBlocks.of(List.of(new UUID(1, 1))).toBytes();
        ByteString two = ExcludedStoredBlocks.of(List.of(new UUID(-1, 1))).toBytes();
        assertThat(ExcludedStoredBlocks.of(one.concat(two)).size()).isEqualTo(2);
        assertThatThrownBy(() -> ExcludedStoredBlocks.of(two.concat(one)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("ascend");
    }
}
