package io.tempo.core.index.file;

import io.tempo.core.index.file.IndexFile.Member;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32C;

/**
 * The head of an index file: its blocks, and where the pages of its parts are.
 *
 * @param parts the pages of each part, in the order of their numbers
 */
record IndexHeader(List<Member> members, Map<String, List<IndexPage>> parts) {
    /** The last bytes of a file: length and checksum of the head, version, magic number. */
    static final int TRAILER_BYTES = 4 * Integer.BYTES;

    static final int VERSION = 2;

    /** The bytes {@code TIDX}. */
    static final int MAGIC = 0x58444954;

    /** The most bytes of a page or a head, stored or decompressed. */
    static final int MAX_PAGE_BYTES = 1 << 26;

    static int checksum(ByteBuffer bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes.duplicate());
        return (int) crc.getValue();
    }

    /** The head, followed by the trailer. */
    byte[] encode() {
        PageOutput out = new PageOutput();
        out.writeVarint(members.size());
        for (Member member : members) {
            out.writeUuid(member.block());
            out.writeVarint(member.dataBytes());
            out.writeVarint(member.traces());
            out.writeVarint(member.rowGroups());
        }
        out.writeVarint(parts.size());
        parts.forEach((name, pages) -> {
            out.writeText(name);
            out.writeVarint(pages.size());
            long end = 0;
            for (IndexPage page : pages) {
                page.write(out, end);
                end = page.end();
            }
        });
        byte[] head = out.toByteArray();
        out.writeInt(head.length);
        out.writeInt(checksum(ByteBuffer.wrap(head)));
        out.writeInt(VERSION);
        out.writeInt(MAGIC);
        return out.toByteArray();
    }

    /**
     * Reads a head without its trailer.
     *
     * @param pagesEnd the offset of the head in its file
     */
    static IndexHeader decode(PageInput in, long pagesEnd) throws IOException {
        List<Member> members = new ArrayList<>();
        int first = 0;
        for (int count = in.readCount(); count > 0; count--) {
            Member member =
                    new Member(
                            in.readUuid(),
                            in.readVarint(),
                            in.readVarint(),
                            first,
                            in.readVarint(IndexFile.MAX_ROW_GROUPS - first));
            members.add(member);
            first = member.endRowGroup();
        }
        Map<String, List<IndexPage>> parts = new LinkedHashMap<>();
        for (int count = in.readCount(); count > 0; count--) {
            parts.put(in.readText(), new PageList(in, pagesEnd));
        }
        return new IndexHeader(List.copyOf(members), parts);
    }
}
