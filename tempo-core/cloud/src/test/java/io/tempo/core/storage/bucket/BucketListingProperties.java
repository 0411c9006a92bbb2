package io.tempo.core.storage.bucket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.config.BackoffConfig;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.storage.bucket.Bucket.Listing;
import io.tempo.core.storage.bucket.Bucket.Page;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Random;
import java.util.TreeSet;
import java.util.UUID;

class BucketListingProperties {

    /** As Storj lists, in the order of the encrypted names. */
    private static final Comparator<String> BY_HASH =
            Comparator.comparing(name -> UUID.nameUUIDFromBytes(name.getBytes(UTF_8)));

    /** Pages have 0 to 3 names; {@code after} is exclusive in S3 and inclusive in GCS. */
    @Property(tries = 200)
    void everyObjectIsListedOnceHoweverThePagesAreCut(
            @ForAll long seed,
            @ForAll @IntRange(max = 120) int objects,
            @ForAll @IntRange(min = 1, max = 5) int concurrency,
            @ForAll boolean inclusive,
            @ForAll boolean isOrdered)
            throws IOException {
        Random random = new Random(seed);
        NavigableSet<String> names = new TreeSet<>(isOrdered ? Comparator.naturalOrder() : BY_HASH);
        names.addAll(List.of("t/", "t/0/"));
        for (int i = 0; i < objects; i++) {
            names.add("t/" + new UUID(random.nextLong(), i) + "/meta.json");
        }
        assertListed(names, listing(names, concurrency, inclusive, random));
    }

    /** The first names are in order, so the disorder shows only within the ranges. */
    @Property(tries = 20)
    void aListingThatMeetsDisorderLateFailsAndTheNextIsComplete(@ForAll long seed)
            throws IOException {
        Random random = new Random(seed);
        Comparator<String> order =
                Comparator.comparing(name -> name.compareTo("t/8") < 0 ? name : "t/8");
        NavigableSet<String> names = new TreeSet<>(order.thenComparing(BY_HASH));
        for (int i = 0; i < 300; i++) {
            names.add("t/" + new UUID(random.nextLong(), i) + "/meta.json");
        }
        BucketListing listing = listing(names, 3, false, random);

        assertThatIOException()
                .isThrownBy(() -> listing.objects("t/"))
                .withMessageContaining("in order");
        assertListed(names, listing);
    }

    private static BucketListing listing(
            NavigableSet<String> names, int concurrency, boolean inclusive, Random random) {
        Bucket bucket =
                (Bucket)
                        Proxy.newProxyInstance(
                                Bucket.class.getClassLoader(),
                                new Class<?>[] {Bucket.class},
                                (_, _, args) ->
                                        args == null
                                                ? null
                                                : page(
                                                        names,
                                                        (Listing) args[0],
                                                        inclusive,
                                                        random));
        BackoffConfig backoff = new BackoffConfig(Duration.ZERO, Duration.ZERO);
        BucketSettings settings =
                new BucketSettings(
                        "", 1, backoff, Duration.ZERO, 0, concurrency, PartSizes.of(0), 1, 0);

        RequestMetrics metrics = new RequestMetrics(new SimpleMeterRegistry());
        return new BucketListing(
                new BucketClient(bucket, settings, metrics, Bucket.STALL), concurrency);
    }

    private static void assertListed(NavigableSet<String> names, BucketListing listing)
            throws IOException {
        List<String> expected = names.stream().filter(n -> !n.endsWith("/")).sorted().toList();

        assertThat(listing.objects("t/")).extracting(ObjectInfo::key).isEqualTo(expected);
        List<String> streamed = new ArrayList<>();
        listing.forEach("t/", object -> streamed.add(object.key()));
        assertThat(streamed).containsExactlyInAnyOrderElementsOf(expected);
    }

    private static Page page(
            NavigableSet<String> names, Listing listing, boolean inclusive, Random random) {
        List<String> all =
                List.copyOf(
                        listing.after() == null
                                ? names
                                : names.tailSet(listing.after(), inclusive));
        String token = listing.token() == null ? "0 " : listing.token();
        int from = Integer.parseInt(token.substring(0, token.indexOf(' ')));
        int to = Math.min(all.size(), from + random.nextInt(4));
        boolean last = to == all.size() && random.nextBoolean();
        return new Page(
                all.subList(from, to).stream()
                        .map(name -> new ObjectInfo(name, 1, Instant.EPOCH))
                        .toList(),
                List.of(),
                last ? null : to + " " + random.nextLong());
    }
}
