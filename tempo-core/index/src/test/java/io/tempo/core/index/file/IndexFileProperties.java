package io.tempo.core.index.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.index.file.IndexFile.Member;
import io.tempo.core.parquet.RangeReader;
import io.tempo.core.testing.MemoryObjectStore;

import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.UUID;

final class IndexFileProperties {
    private static final String KEY = "tenant/block/spans.idx";
    private static final List<String> PARTS = List.of("a.1", "b.1");

    private final List<List<ByteBuffer>> pages = new ArrayList<>();
    private final List<Member> members = new ArrayList<>();

    /** Sometimes the head is longer than the tail that is read with it. */
    private byte[] write(Random random) throws IOException {
        pages.clear();
        members.clear();
        PARTS.forEach(_ -> pages.add(new ArrayList<>()));
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        IndexWriter writer = new IndexWriter(bytes, () -> false);
        for (int count = random.nextInt(8); count > 0; count--) {
            byte[] content = new byte[random.nextInt(1 << random.nextInt(17))];
            if (random.nextBoolean()) {
                random.nextBytes(content);
            }
            int part = random.nextInt(PARTS.size());
            int number =
                    random.nextInt(4) == 0
                            ? writer.headPage(PARTS.get(part), content)
                            : writer.page(PARTS.get(part), content);
            assertThat(number).isEqualTo(pages.get(part).size());
            pages.get(part).add(ByteBuffer.wrap(content));
        }
        for (int i = 0, count = random.nextInt(10) == 0 ? 4000 : 2; i < count; i++) {
            members.add(new Member(new UUID(random.nextLong(), i), 1L << 40, 7, 3 * i, 3));
        }
        assertThat(writer.finish(members)).isEqualTo(bytes.size());
        return bytes.toByteArray();
    }

    private static IndexFile open(byte[] bytes) throws IOException {
        MemoryObjectStore store = new MemoryObjectStore();
        store.put(KEY, bytes);
        return IndexFile.open(KEY, store.open(KEY), new IndexCache(1 << 20));
    }

    private static List<List<ByteBuffer>> pages(IndexFile file) throws IOException {
        List<List<ByteBuffer>> all = new ArrayList<>();
        for (String part : PARTS) {
            all.add(file.pages(part, 0, file.pageCount(part)));
        }
        return all;
    }

    @Property(tries = 100)
    void whatIsWrittenIsReadBack(@ForAll long seed) throws IOException {
        IndexFile file = open(write(new Random(seed)));
        assertThat(file.members()).isEqualTo(members);
        assertThat(pages(file)).isEqualTo(pages);
        assertThat(file.pageCount("left out")).isZero();
    }

    @Example
    void pagesNextToALongHeadAreReadWithIt() throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        IndexWriter writer = new IndexWriter(bytes, () -> false);
        writer.rawPage("a.1", new byte[2 * IndexFile.TAIL_BYTES]);
        writer.headPage("b.1", new byte[] {7});
        for (int i = 0; i < 4000; i++) {
            members.add(new Member(new UUID(1, i), 1L << 40, 7, 3 * i, 3));
        }
        writer.finish(members);
        ByteBuffer content = ByteBuffer.wrap(bytes.toByteArray());
        List<Integer> lengths = new ArrayList<>();
        RangeReader reader =
                new RangeReader() {
                    @Override
                    public long size() {
                        return content.limit();
                    }

                    @Override
                    public ByteBuffer read(long offset, int length) {
                        lengths.add(length);
                        return content.slice((int) offset, length);
                    }
                };

        IndexFile file = IndexFile.open(KEY, reader, new IndexCache(1 << 20));

        assertThat(file.page("b.1", 0).get()).isEqualTo((byte) 7);
        assertThat(lengths).hasSize(2).allMatch(length -> length < content.limit());
    }

    @Property(tries = 200)
    void aFlippedBitOrACutIsNoticed(@ForAll long seed) throws IOException {
        Random random = new Random(seed);
        byte[] bytes = write(random);
        int at = bytes.length - 1 - random.nextInt(Math.min(bytes.length, 1 << random.nextInt(20)));
        byte[] cut = Arrays.copyOf(bytes, at);
        bytes[at] ^= (byte) (1 << random.nextInt(Byte.SIZE));
        for (byte[] damaged : List.of(cut, bytes)) {
            assertThatThrownBy(() -> pages(open(damaged)))
                    .isInstanceOfAny(DamagedIndexException.class, IndexVersionException.class)
                    .hasMessageContaining(KEY);
        }
    }
}
