package io.tempo.benchmarks;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.benchmarks.MarketQuestions.Question;
import io.tempo.benchmarks.ServerFigures.Answer;
import io.tempo.benchmarks.ServerFigures.Verdict;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;

/** Asks a server the {@link MarketQuestions}, one at a time, and judges its answers. */
record MarketAsker(ServerApi api, Supplier<Usage> usage) {

    /** Somewhat more than the default time limit of the servers. */
    private static final Duration PATIENCE = Duration.ofSeconds(40);

    private static final int SHOWN_CHARACTERS = 200;

    /** What to wait for before each question. */
    @FunctionalInterface
    interface Pause {
        void await() throws InterruptedException;
    }

    private record Outcome(Verdict verdict, Usage used, String reason) {}

    /** Asks about one step, so that the server's code is compiled and its results are of no use. */
    void warmUp(MarketTruth truth, long end) throws InterruptedException {
        for (Question question :
                new MarketQuestions(truth, end - MarketQuestions.STEP, end).all()) {
            ask(question);
        }
    }

    /** Prints a row for each question, and a summary. */
    List<Answer> investigate(MarketQuestions questions, Pause pause) throws InterruptedException {
        System.out.printf("%-32s%s%n", "", QueryCost.COLUMNS);
        List<Answer> answers = new ArrayList<>();
        for (Question question : questions.all()) {
            pause.await();
            Outcome outcome = ask(question);
            Usage used = outcome.used;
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
        Usage before = usage.get();
        JsonNode answer;
        try {
            answer = api.query(DaysOfTraces.TENANT, question.uri(), PATIENCE);
        } catch (IOException e) {
            String reason = String.valueOf(e.getMessage());
            Verdict verdict =
                    reason.startsWith("status 400") ? Verdict.UNSUPPORTED : Verdict.FAILED;
            return new Outcome(verdict, usage.get().since(before), reason);
        }
        Usage used = usage.get().since(before);
        try {
            question.check().accept(answer);
            return new Outcome(Verdict.RIGHT, used, "");
        } catch (MarketQuestions.WrongAnswerException e) {
            return new Outcome(e.verdict, used, e.getMessage());
        }
    }
}
