import { diagnosisOf, diagnosisOfSpans, type Diagnosis } from '../api/cause';
import { ApiError, askBytes, askJson, askProtobuf } from '../api/client';
import { spansWith } from '../query/words';
import type { EventOfSpan } from './analysis';
import { analyst, WORTH_A_WORKER, type Analyst } from './analyst';
import type { Annotations } from './annotations';
import type { Fields } from './changes';
import type { Move } from './clocks';
import { otlpOf } from './file';
import { attributesOfLarge, groupsOfLarge, searchableSpans } from './largeTrace';
import { AS_STORED, eventsWith, LOGGED_EXCEPTION } from './logged';
import { ERROR, idOf, type Trace } from './model';
import { detailsIn, type Details, type OtlpTrace } from './otlp';
import { askOutline, bodyOf } from './request';
import { BY, type Group } from './statistics';

/** Up to this many spans, the values of all are read on first use; above it, one span at a time. */
const FEW = 1000;
/** The browser reads the values of at most this many spans; the server searches larger traces. */
const SEARCHABLE = 5000;
/** On request, it reads those of so many: to compare them, or to group those that queries do not find. */
const COMPARABLE = 100_000;
/** Of a span that is read by itself, so many logged exceptions are shown. */
const MOST_LOGGED = 20;

/** A trace that is open in the view. */
export class OpenTrace {
  private whole: Promise<void> | undefined;

  private constructor(
    readonly id: string,
    readonly trace: Trace,
    readonly analyst: Analyst,
    /** Ids of the traces in the file; none if the trace came from the server. */
    readonly inFile: string[] = [],
    /** The shifts applied to spans to correct clock skew. */
    readonly moves: Move[] = [],
  ) {}

  /** Reads a trace from the server; a worker may hold it until the signal aborts. */
  static async read(id: string, signal: AbortSignal): Promise<OpenTrace> {
    let someone: Analyst | undefined;
    const outline = await bodyOf(await askOutline(id, signal), WORTH_A_WORKER, () => (someone = analyst(true, signal)));
    someone ??= analyst(false, signal);
    return new OpenTrace(id.toLowerCase().padStart(32, '0'), await someone.open(outline), someone);
  }

  /**
   * Reads a file, which is not stored.
   *
   * @param id which of its traces; the first if it is not given
   */
  static async ofFile(file: File, id: string | undefined, signal: AbortSignal): Promise<OpenTrace> {
    try {
      const text = await otlpOf(file);
      const someone = analyst(text.length >= WORTH_A_WORKER, signal);
      const { trace, ids } = await someone.openFile(text, id ?? '');
      return new OpenTrace(id ?? ids[0] ?? '', trace, someone, ids);
    } catch (failure) {
      throw new ApiError(
        0,
        `${file.name} cannot be opened: ${failure instanceof Error ? failure.message : String(failure)}`,
      );
    }
  }

  get isFile(): boolean {
    return this.inFile.length > 0;
  }

  /** Spans can fail without the status error. A large trace is not read again only to find out that none has. */
  get mayHaveErrors(): boolean {
    return this.hasValues || this.trace.status.includes(ERROR);
  }

  /** Why the request failed, and which other errors it had. */
  async diagnosis(signal: AbortSignal): Promise<Diagnosis> {
    return !this.mayHaveErrors
      ? {}
      : this.isFile
        ? diagnosisOfSpans(await this.analyst.otlp(), signal)
        : diagnosisOf(this.id, signal);
  }

  /**
   * The same trace with what only the values of its spans tell: the statements of queries, and the status error on all
   * spans that the server finds to have failed.
   *
   * @param align whether to correct clock skew
   */
  async refined(signal: AbortSignal, align: boolean): Promise<OpenTrace> {
    if (this.trace.count === 0) {
      return this;
    }
    const [failed] = await Promise.all([this.failedSpans(signal), this.hasValues && this.readWhole()]);
    // The analyst holds one result, which must be that of the last call.
    signal.throwIfAborted();
    const { trace, moves } = await this.analyst.refined(failed, this.hasValues, align);
    const open = new OpenTrace(this.id, trace, this.analyst, this.inFile, moves);
    open.whole = this.whole;
    return open;
  }

  private async failedSpans(signal: AbortSignal): Promise<Int32Array> {
    if (!this.isFile) {
      return this.find('{ span:outcome = "failed" && status != error }', signal);
    }
    // A file opens without the server too. The view's own diagnosis reports that.
    const { spanSet } = await this.diagnosis(signal).catch((): Diagnosis => ({}));
    return this.analyst.placesWith(spanSet?.spans?.map(({ spanID }) => spanID) ?? []);
  }

  /** The fields of all spans, by position. */
  async fields(): Promise<Fields[]> {
    if (this.trace.count > COMPARABLE) {
      throw new ApiError(0, 'This trace is too large to compare all its fields. Click a span to compare its own.');
    }
    await this.readWhole();
    return this.analyst.fields();
  }

  /** Whether the browser can hold the values of all spans. */
  get hasValues(): boolean {
    return this.isFile || this.trace.count <= SEARCHABLE;
  }

  /** Reads the values of all spans. */
  readWhole(): Promise<void> {
    this.whole ??= this.isFile
      ? Promise.resolve()
      : askBytes(`api/v2/traces/${this.id}`, AS_STORED).then((trace) => this.analyst.add(trace));
    this.whole.catch(() => (this.whole = undefined));
    return this.whole;
  }

  /** The details that the outline omits; undefined if there are none, as for a span that has not been received. */
  async details(place: number, signal: AbortSignal): Promise<Details | undefined> {
    const few = this.isFile || this.trace.count <= FEW;
    if (few) {
      await this.readWhole();
    }
    const known = await this.analyst.detailsOf(place);
    if (known || few) {
      return known;
    }
    const id = idOf(this.trace, place);
    const ids = [id, ...(await this.analyst.loggedIds(place)).slice(-MOST_LOGGED)];
    const query = `{ ${ids.map((one) => `span:id = "${one}"`).join(' || ')} }`;
    const found = detailsIn(await askJson<OtlpTrace>(`api/v2/traces/${this.id}`, { ...AS_STORED, q: query }, signal));
    const own = found.find((one) => one.id === id && one.kind === this.trace.kind[place]);
    const logged = found.filter((one) => one.id !== id);
    return own && { ...own, events: eventsWith(own.events, logged, own.start) };
  }

  /** The span values shown in the rows; undefined for a trace that is too large to be read whole. */
  async annotations(): Promise<Annotations | undefined> {
    if (!this.hasValues) {
      return undefined;
    }
    await this.readWhole();
    return this.analyst.annotations();
  }

  /** Queries group a large trace, unless they miss some of its spans and the browser can read it instead. */
  private async isGroupedByServer(): Promise<boolean> {
    const { count, absent } = this.trace;
    return !this.hasValues && (count > COMPARABLE || (await searchableSpans(this.id, this.trace)) >= count - absent);
  }

  /** The spans by service, name, kind or an attribute. */
  async groups(by: string, signal: AbortSignal): Promise<Group[]> {
    if (!(by in BY)) {
      if (await this.isGroupedByServer()) {
        return groupsOfLarge(this.id, this.trace, by, signal);
      }
      await this.readWhole();
    }
    return this.analyst.groups(by);
  }

  /** The attributes to group by, as `span.NAME` and `resource.NAME`. */
  async attributes(): Promise<string[]> {
    if (await this.isGroupedByServer()) {
      return attributesOfLarge(this.id, this.trace);
    }
    await this.readWhole();
    return this.analyst.attributeNames();
  }

  /** All events by time; for large traces, as many as the server returns. */
  async events(signal: AbortSignal): Promise<EventOfSpan[]> {
    if (this.hasValues) {
      await this.readWhole();
    } else {
      const q = `{ event:name != nil || name = "${LOGGED_EXCEPTION}" }`;
      await this.analyst.add(await askBytes(`api/v2/traces/${this.id}`, { ...AS_STORED, q }, signal));
    }
    return this.analyst.events();
  }

  /** The positions of the spans that contain a text, or that match a TraceQL filter, which the server evaluates. */
  async find(wanted: string, signal: AbortSignal): Promise<Int32Array> {
    const isFilter = wanted.trim().startsWith('{');
    if (!isFilter && this.hasValues) {
      await this.readWhole();
    }
    // The outline has the ids of spans.
    if (!isFilter && (this.hasValues || /^[0-9a-f]{16}$/i.test(wanted.trim()))) {
      return this.analyst.find(wanted);
    }
    if (this.isFile) {
      throw new ApiError(0, 'Filters need the server, and this trace is from a file: look for text.');
    }
    const q = isFilter ? wanted : spansWith(wanted);
    return this.analyst.placesOf(
      new Uint8Array(await (await askProtobuf(`api/v2/traces/${this.id}/outline`, { q }, signal)).arrayBuffer()),
    );
  }
}
