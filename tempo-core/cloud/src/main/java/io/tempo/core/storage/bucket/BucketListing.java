package io.tempo.core.storage.bucket;

import io.tempo.core.storage.Concurrently;
import io.tempo.core.storage.NoSuchObjectException;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.storage.bucket.Bucket.Listing;
import io.tempo.core.storage.bucket.Bucket.Page;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Lists a bucket page by page. A listing is either complete or fails, because callers delete data
 * based on it. Only a missing continuation token ends it, never an empty page.
 *
 * <p>The names after the first page are listed in parallel ranges. These are cut so that random
 * block ids have equal shares, and are correct for any other names as well. Ranges need a store
 * that lists in order, so any other store, such as Storj, is listed by continuation tokens alone.
 */
final class BucketListing {

    private static final int PAGE_NAMES = 1000;

    /** If this many names arrive in order, the server is assumed to sort its listings. */
    private static final int PROOF_OF_ORDER = 32;

    private final BucketClient client;
    private final int concurrency;

    /** Whether the store has ever listed names out of order. */
    private volatile boolean isUnordered;

    /** Names after {@code after}, up to and including {@code last}; null for no end. */
    private record Range(String after, String last) {}

    BucketListing(BucketClient client, int concurrency) {
        this.client = client;
        this.concurrency = concurrency;
    }

    /** Fails if the bucket does not exist or may not be listed. */
    void check() throws IOException {
        page("", new Listing(client.name(""), false, null, null, 1));
    }

    List<ObjectInfo> objects(String prefix) throws IOException {
        NavigableMap<String, ObjectInfo> found = new TreeMap<>();
        forEach(prefix, object -> found.put(object.key(), object));
        return new ArrayList<>(found.values());
    }

    /** Gives the objects to an action, one at a time. */
    void forEach(String prefix, Consumer<ObjectInfo> action) throws IOException {
        Object turn = new Object();
        BiPredicate<Page, Range> take =
                (page, range) -> {
                    synchronized (turn) {
                        return take(page, range, action);
                    }
                };
        Range all = new Range("", null);
        AtomicInteger names = new AtomicInteger();
        Page last =
                pages(
                        prefix,
                        false,
                        null,
                        page ->
                                take.test(page, all)
                                        && (names.addAndGet(page.objects().size()) < PROOF_OF_ORDER
                                                || concurrency == 1
                                                || isUnordered
                                                || page.objects().isEmpty()));
        if (!last.isLast()) {
            Concurrently.forEach(
                    ranges(client.name(prefix), last.objects().getLast().key()),
                    concurrency,
                    range -> pages(prefix, false, range.after, page -> take.test(page, range)));
            if (isUnordered) {
                throw new IOException(
                        client.cannot("list", prefix)
                                + ": the server does not list names in order; the next listing"
                                + " allows for that");
            }
        }
    }

    List<String> folders(String prefix) throws IOException {
        TreeSet<String> folders = new TreeSet<>();
        int from = client.name(prefix).length();
        pages(
                prefix,
                true,
                null,
                page -> {
                    page.folders().forEach(f -> folders.add(f.substring(from, f.length() - 1)));
                    return true;
                });
        folders.remove("");
        return List.copyOf(folders);
    }

    /**
     * Reads pages until the last one, or until {@code wantsMore} returns false.
     *
     * @return the last page that was read
     */
    private Page pages(String prefix, boolean folders, String after, Predicate<Page> wantsMore)
            throws IOException {
        Set<String> tokens = new HashSet<>();
        String previous = "";
        for (String token = null; ; ) {
            Page page =
                    page(
                            prefix,
                            new Listing(client.name(prefix), folders, after, token, PAGE_NAMES));
            for (ObjectInfo object : page.objects()) {
                if (object.key().compareTo(previous) < 0) {
                    isUnordered = true;
                }
                previous = object.key();
            }
            if (!wantsMore.test(page) || page.isLast()) {
                return page;
            }
            token = page.next();
            if (!tokens.add(token)) {
                throw new IOException(
                        client.cannot("list", prefix)
                                + ": the server repeats a continuation token");
            }
        }
    }

    private Page page(String prefix, Listing listing) throws IOException {
        try {
            return client.list(prefix, (bucket, _) -> bucket.list(listing));
        } catch (NoSuchObjectException e) {
            throw new IOException(client.cannot("list", prefix) + ": no such bucket", e.getCause());
        }
    }

    /** Whether no name of a page is beyond the range, so that the next page may have more. */
    private boolean take(Page page, Range range, Consumer<ObjectInfo> action) {
        for (ObjectInfo object : page.objects()) {
            if (range.last != null && object.key().compareTo(range.last) > 0) {
                return false;
            }
            // Some servers ignore where to start, and some tools mark folders by empty objects.
            if (object.key().compareTo(range.after) > 0 && !object.key().endsWith("/")) {
                action.accept(
                        new ObjectInfo(client.key(object.key()), object.size(), object.modified()));
            }
        }
        return true;
    }

    /** Everything after a name, in ranges. */
    private List<Range> ranges(String prefix, String after) {
        List<Range> ranges = new ArrayList<>();
        String from = after;
        for (int i = 1; i < concurrency; i++) {
            long bits = Long.divideUnsigned(-1L, concurrency) * i;
            String hex = "%016x".formatted(bits);
            String boundary = prefix + hex.substring(0, 8) + '-' + hex.substring(8, 12);
            if (boundary.compareTo(from) > 0) {
                ranges.add(new Range(from, boundary));
                from = boundary;
            }
        }
        ranges.add(new Range(from, null));
        return ranges;
    }
}
