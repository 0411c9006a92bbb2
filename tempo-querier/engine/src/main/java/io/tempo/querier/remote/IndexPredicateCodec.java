package io.tempo.querier.remote;

import io.tempo.core.index.search.IndexPredicate;
import io.tempo.core.jobs.ConditionMessage;
import io.tempo.core.traceql.Operator;
import io.tempo.core.traceql.SearchWords;
import io.tempo.core.traceql.Static;
import io.tempo.core.traceql.engine.TextComparison;
import io.tempo.querier.job.PositionCodec;

import java.util.List;

/** Converts the conditions of index jobs to and from protobuf. */
final class IndexPredicateCodec {

    /**
     * Protobuf parses 100 nested messages, and each level of a condition takes two. A deeper job
     * would break the querier's connection, and with it the jobs of all other queries.
     */
    static final int MAX_DEPTH = 32;

    private IndexPredicateCodec() {}

    /**
     * Encodes a condition. Parts that are nested deeper than {@link #MAX_DEPTH} exclude nothing.
     */
    static ConditionMessage encode(IndexPredicate predicate) {
        return encode(predicate, 0);
    }

    private static ConditionMessage encode(IndexPredicate predicate, int depth) {
        ConditionMessage.Builder message = ConditionMessage.newBuilder();
        return (switch (predicate) {
                    case IndexPredicate.AllOf _, IndexPredicate.AnyOf _ when depth == MAX_DEPTH ->
                            message;
                    case IndexPredicate.AllOf all ->
                            message.setAllOf(encode(all.operands(), depth));
                    case IndexPredicate.AnyOf any ->
                            message.setAnyOf(encode(any.operands(), depth));
                    case IndexPredicate.Exists exists -> message.setExists(exists.field());
                    case IndexPredicate.Comparison one ->
                            message.setComparison(
                                    ConditionMessage.Comparison.newBuilder()
                                            .setField(one.field())
                                            .setOperator(one.operator().name())
                                            .setLiteral(encode(one.literal())));
                    case IndexPredicate.HasWords has -> message.setWords(has.words().source());
                    case IndexPredicate.HasValueHash has ->
                            message.setValueHash(encode(has.value()));
                    case IndexPredicate.HasThreshold _ -> message.setThreshold(true);
                    case IndexPredicate.HasTrace has -> message.setTrace(JobCodec.bytes(has.id()));
                })
                .build();
    }

    private static ConditionMessage.Operands.Builder encode(
            List<IndexPredicate> operands, int depth) {
        return ConditionMessage.Operands.newBuilder()
                .addAllOperands(operands.stream().map(one -> encode(one, depth + 1)).toList());
    }

    /** Indexes compare all numbers as floats. */
    private static ConditionMessage.Literal.Builder encode(Static value) {
        ConditionMessage.Literal.Builder literal = ConditionMessage.Literal.newBuilder();
        return switch (value) {
            case Static.StringValue(String text) -> literal.setText(text);
            case Static.BooleanValue(boolean truth) -> literal.setTruth(truth);
            default -> literal.setNumber(value.number());
        };
    }

    /**
     * Decodes a condition. Parts that only a later release knows exclude nothing.
     *
     * @throws IllegalArgumentException if the message is malformed
     */
    static IndexPredicate decode(ConditionMessage message) {
        return switch (message.getKindCase()) {
            case ALL_OF -> new IndexPredicate.AllOf(decode(message.getAllOf()));
            case ANY_OF -> new IndexPredicate.AnyOf(decode(message.getAnyOf()));
            case EXISTS -> new IndexPredicate.Exists(message.getExists());
            case COMPARISON -> decode(message.getComparison());
            case WORDS -> new IndexPredicate.HasWords(SearchWords.of(message.getWords()));
            case VALUE_HASH -> new IndexPredicate.HasValueHash(decode(message.getValueHash()));
            case THRESHOLD -> new IndexPredicate.HasThreshold();
            case TRACE -> new IndexPredicate.HasTrace(PositionCodec.id(message.getTrace()));
            case KIND_NOT_SET -> IndexPredicate.ALWAYS;
        };
    }

    private static List<IndexPredicate> decode(ConditionMessage.Operands message) {
        return message.getOperandsList().stream().map(IndexPredicateCodec::decode).toList();
    }

    private static IndexPredicate decode(ConditionMessage.Comparison message) {
        Operator operator = Operator.valueOf(message.getOperator());
        Static literal = decode(message.getLiteral());
        TextComparison text =
                literal instanceof Static.StringValue string
                        ? new TextComparison(operator, string)
                        : null;
        return new IndexPredicate.Comparison(message.getField(), operator, literal, text);
    }

    private static Static decode(ConditionMessage.Literal message) {
        return switch (message.getValueCase()) {
            case TEXT -> new Static.StringValue(message.getText());
            case TRUTH -> new Static.BooleanValue(message.getTruth());
            case NUMBER -> new Static.FloatValue(message.getNumber());
            case VALUE_NOT_SET ->
                    throw new IllegalArgumentException("a condition has a literal without a value");
        };
    }
}
