package io.tempo.benchmarks;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.benchmarks.MarketplaceQueries.Question;
import io.tempo.benchmarks.ServerResults.Answer;
import io.tempo.benchmarks.ServerResults.Verdict;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;

/** Asks a server the {@link MarketplaceQueries}, one at a time, and judges its answers. */
record MarketplaceQueryRunner(BenchmarkApiClient api, Supplier<ResourceUsage> usage) {

    /** Somewhat more than the default time limit of the servers. */
    private static final Duration PATIENCE = Duration.ofSeconds(40);

    private static final int SHOWN_CHARACTERS = 200;

    /** A wait before each query. */
    @FunctionalInterface
    interface Pause {
        void await() throws InterruptedException;
    }

    private record Outcome(Verdict verdict, ResourceUsage used, String reason) {}

    /** Asks about one step, so that the server's code is compiled and its results are of no use. */
    void warmUp(MarketplaceGroundTruth truth, long end) throws InterruptedException {
        for (Question question :
                new MarketplaceQueries(truth, end - MarketplaceQueries.STEP, end).all()) {
            ask(question);
        }
    }

    /** Prints a row for each question, and a summary. */
    List<Answer> investigate(MarketplaceQueries questions, Pause pause)
            throws InterruptedException {
        System.out.printf("%-32s%s%n", "", QueryCost.COLUMNS);
        List<Answer> answers = new ArrayList<>();
        for (Question question : questions.all()) {
            pause.await();
            Outcome outcome = ask(question);
            ResourceUsage used = outcome.used;
            System.out.printf(
                    "%-32s%s  %s%s%n",
                    question.name(),
                    new QueryCost(0, used.seconds(), used.cpuSeconds(), used.reads(), used.bytes())
                            .row(),
                    outcome.verdict.name().toLowerCase(Locale.ROOT),
                    outcome.reason.isEmpty() ? "" : ": " + shorten(outcome.reason));
            answers.add(
                    new Answer(
                            question.name(),
                            outcome.verdict,
                            used.seconds(),
                            used.reads(),
                            used.bytes()));
        }
        List<Double> times = answers.stream().map(Answer::seconds).sorted().toList();
        System.out.printf(
                "%d of %d answers right; median %.2f s, longest %.2f s%n",
                answers.size() - faults(answers),
                answers.size(),
                times.get(times.size() / 2),
                times.getLast());
        return answers;
    }

    static int faults(List<Answer> answers) {
        return (int) answers.stream().filter(answer -> answer.verdict() != Verdict.RIGHT).count();
    }

    private static String shorten(String reason) {
        String line = reason.replaceFirst(" for /api/\\S+ of \\S+:", ":").replaceAll("\\s+", " ");
        return line.length() <= SHOWN_CHARACTERS ? line : line.substring(0, SHOWN_CHARACTERS) + "…";
    }

    private Outcome ask(Question question) throws InterruptedException {
        ResourceUsage before = usage.get();
        JsonNode answer;
        try {
            answer = api.query(MultiDayBlocks.TENANT, question.uri(), PATIENCE);
        } catch (IOException e) {
            String reason = String.valueOf(e.getMessage());
            Verdict verdict =
                    reason.startsWith("status 400") ? Verdict.UNSUPPORTED : Verdict.FAILED;
            return new Outcome(verdict, usage.get().since(before), reason);
        }
        ResourceUsage used = usage.get().since(before);
        try {
            question.check().accept(answer);
            return new Outcome(Verdict.RIGHT, used, "");
        } catch (MarketplaceQueries.WrongAnswerException e) {
            return new Outcome(e.verdict, used, e.getMessage());
        }
    }
}
