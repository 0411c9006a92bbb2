package io.tempo.benchmarks;

import com.fasterxml.jackson.annotation.JsonAutoDetect;

import picocli.CommandLine.Option;

/** Options that make the {@link MarketplaceTraffic} harder to answer for. */
@JsonAutoDetect(fieldVisibility = JsonAutoDetect.Visibility.ANY)
final class MarketplaceFaultOptions {

    @Option(
            names = "--backlog",
            description =
                    "in an incident, a third of the pods of auth export only every 30 seconds")
    boolean backlog;

    @Option(names = "--outage", description = "in an incident, half of all requests fail in auth")
    boolean outage;

    @Option(
            names = "--names",
            paramLabel = "N",
            description = "the roots of three requests in ten have one of N names, such as 100000")
    int names;

    @Option(
            names = "--words",
            description =
                    "these names differ in a word, which no mask removes, and not in a number")
    boolean words;
}
