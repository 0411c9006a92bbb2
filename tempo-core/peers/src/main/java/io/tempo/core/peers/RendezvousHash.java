package io.tempo.core.peers;

import io.tempo.core.otlp.SpanBatch;

import java.util.BitSet;
import java.util.List;

/**
 * Rendezvous hashing (Thaler and Ravishankar, 1998): an item belongs to the member with the highest
 * hash of both, so a member that joins or leaves moves only its own items. The hashes must not
 * change, since versions run side by side in upgrades.
 */
public final class RendezvousHash {
    private RendezvousHash() {}

    /** A member's key, which stays the same as long as it keeps its disk. */
    static long key(Member member) {
        return key(member.name());
    }

    /** Returns the key of a member with this name. */
    public static long key(String name) {
        return mix(name.hashCode());
    }

    /** The item that stands for the trace of a span. */
    static long trace(SpanBatch batch, int span) {
        return batch.traceIdHigh(span) * 0x9e3779b97f4a7c15L + batch.traceIdLow(span);
    }

    /** Whether one of some members owns all traces of a batch. */
    static boolean ownsAll(Member member, List<Member> members, SpanBatch batch) {
        long[] keys = members.stream().mapToLong(RendezvousHash::key).toArray();
        int own = members.indexOf(member);
        BitSet none = new BitSet();
        for (int span = 0; span < batch.spanCount(); span++) {
            long trace = trace(batch, span);
            if ((span == 0 || trace != trace(batch, span - 1)) && owner(trace, keys, none) != own) {
                return false;
            }
        }
        return true;
    }

    /** The index of the key that owns an item; -1 if all are excluded. */
    public static int owner(long item, long[] keys, BitSet excluded) {
        int best = -1;
        long bestScore = 0;
        for (int m = 0; m < keys.length; m++) {
            long score = mix(item ^ keys[m]);
            if (!excluded.get(m) && (best < 0 || score > bestScore)) {
                best = m;
                bestScore = score;
            }
        }
        return best;
    }

    /** The finalizer of MurmurHash3. */
    private static long mix(long value) {
        long h = (value ^ value >>> 33) * 0xff51afd7ed558ccdL;
        h = (h ^ h >>> 33) * 0xc4ceb9fe1a85ec53L;
        return h ^ h >>> 33;
    }
}
