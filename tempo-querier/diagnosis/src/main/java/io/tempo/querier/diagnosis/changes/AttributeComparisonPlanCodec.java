package io.tempo.querier.diagnosis.changes;

import static com.google.common.base.Preconditions.checkArgument;

import com.google.common.io.BaseEncoding;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;

import io.tempo.core.model.TraceId;
import io.tempo.querier.diagnosis.Operation;
import io.tempo.querier.diagnosis.changes.AttributeComparisonPlan.Calls;
import io.tempo.querier.diagnosis.changes.AttributeComparisonPlan.Counted;
import io.tempo.querier.diagnosis.changes.AttributeComparisonPlan.Group;
import io.tempo.querier.facts.plan.ReadBudget;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;

/**
 * Converts an {@link AttributeComparisonPlan} to and from a URL parameter. The plan is compressed
 * so that it fits in a URL.
 */
final class AttributeComparisonPlanCodec {
    private static final int VERSION = 1;
    private static final int MAX_BYTES = 1 << 20;

    private AttributeComparisonPlanCodec() {}

    static String encode(AttributeComparisonPlan plan) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (OutputStream deflated = new DeflaterOutputStream(bytes)) {
            CodedOutputStream out = CodedOutputStream.newInstance(deflated);
            out.writeUInt32NoTag(VERSION);
            out.writeUInt32NoTag(plan.calls.size());
            for (Calls one : plan.calls) {
                out.writeUInt32NoTag(one.finding());
                write(one.bad().operation(), out);
                out.writeSInt64NoTag(one.bad().limitMicros());
                out.writeStringNoTag(one.example().traceID());
                out.writeFixed64NoTag(HexFormat.fromHexDigitsToLong(one.example().spanID()));
            }
            out.writeUInt32NoTag(plan.groups.size());
            for (Group group : plan.groups) {
                write(group.entry(), out);
                out.writeUInt32NoTag(group.operations().size());
                for (Counted one : group.operations()) {
                    write(one.operation(), out);
                    out.writeStringNoTag(one.shownService());
                }
            }
            // At the end, where a replica of 0.13 ignores them.
            for (Calls one : plan.calls) {
                out.writeStringNoTag(one.bad().scope());
            }
            out.flush();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return BaseEncoding.base64Url().omitPadding().encode(bytes.toByteArray());
    }

    private static void write(Operation operation, CodedOutputStream out) throws IOException {
        out.writeStringNoTag(operation.service());
        out.writeStringNoTag(operation.name());
    }

    /** The text is a client's input, so it may ask for no more work than a comparison does. */
    static AttributeComparisonPlan decode(String text) {
        byte[] bytes = BaseEncoding.base64Url().decode(text);
        try (InputStream inflated = new InflaterInputStream(new ByteArrayInputStream(bytes))) {
            CodedInputStream in = CodedInputStream.newInstance(inflated.readNBytes(MAX_BYTES));
            checkArgument(in.readUInt32() == VERSION, "unknown version");
            List<Calls> calls = new ArrayList<>();
            for (int left = readCount(in, ReadBudget.FINDINGS_WITH_ATTRIBUTES); left > 0; left--) {
                calls.add(
                        new Calls(
                                readCount(in, ReadBudget.FINDINGS_WITH_ATTRIBUTES - 1),
                                new SlowOrFailedCalls(readOperation(in), in.readSInt64(), ""),
                                new ChangeReport.Example(
                                        TraceId.fromHex(in.readString()).toHex(),
                                        HexFormat.of().toHexDigits(in.readFixed64()))));
            }
            List<Group> groups = new ArrayList<>();
            int allowed = ReadBudget.OPERATIONS_WITH_VALUES;
            for (int left = readCount(in, allowed); left > 0; left--) {
                Operation entry = readOperation(in);
                List<Counted> operations = new ArrayList<>();
                for (int count = readCount(in, allowed); count > 0; count--) {
                    operations.add(new Counted(readOperation(in), in.readString()));
                }
                allowed -= operations.size();
                groups.add(new Group(entry, operations));
            }
            for (int i = 0; i < calls.size() && !in.isAtEnd(); i++) {
                Calls one = calls.get(i);
                calls.set(
                        i,
                        new Calls(one.finding(), one.bad().within(in.readString()), one.example()));
            }
            return new AttributeComparisonPlan(calls, groups);
        } catch (IOException e) {
            throw new IllegalArgumentException("damaged plan", e);
        }
    }

    private static int readCount(CodedInputStream in, int max) throws IOException {
        int count = in.readUInt32();
        checkArgument(count >= 0 && count <= max, "%s is not between 0 and %s", count, max);
        return count;
    }

    private static Operation readOperation(CodedInputStream in) throws IOException {
        return new Operation(in.readString(), in.readString());
    }
}
