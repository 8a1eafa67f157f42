using System.Text.Json;
using System.Text.Json.Nodes;

namespace Gossip.Core.Schedules;

/// <summary>The stored form of a <see cref="ScheduleState"/>. Members may be added, never renamed.</summary>
static class ScheduleJson
{
    /// <summary>The year 9000, within what a date holds.</summary>
    const long MaxTime = 221_845_392_000_000;

    /// <summary>Escaped, as its Lease holds it. Earlier runs give way, so that 64 running ones still fit a register's 32 KiB.</summary>
    const int MaxBytes = 24 << 10;

    public static string Write(this ScheduleState state)
    {
        var json = new JsonObject
        {
            ["spec"] = state.Spec,
            ["settled"] = state.Settled,
            ["running"] = new JsonArray([.. state.Running.Select(Write)]),
            ["triggers"] = new JsonArray([.. state.Triggers.Select(at => (JsonNode)at)]),
            ["lastTrigger"] = state.LastTrigger,
            ["lastRun"] = state.LastRun is { } last ? Write(last) : null,
            ["next"] = state.Next,
        };
        if (state.RewoundFrom != 0) json["rewoundFrom"] = state.RewoundFrom;
        if (state.IsPaused) json["paused"] = true;
        if (!state.EarlierRuns.IsEmpty) json["earlier"] = new JsonArray([.. state.EarlierRuns.Select(WriteEarlier)]);
        var text = json.ToJsonString();
        return state.EarlierRuns.IsEmpty || JsonEncodedText.Encode(text).EncodedUtf8Bytes.Length <= MaxBytes
            ? text
            : Write(state with { EarlierRuns = state.EarlierRuns[..^1] });
    }

    /// <summary>Null if there is no text, or somebody has edited the Lease beyond repair. The schedule then starts afresh.</summary>
    public static ScheduleState? Read(string? text)
    {
        if (text is null) return null;
        try
        {
            var json = Required(JsonNode.Parse(text));
            return new ScheduleState(
                (string)Required(json["spec"])!, Time(json["settled"]), [.. Required(json["running"]).AsArray().Select(ReadRun)],
                [.. Required(json["triggers"]).AsArray().Select(Time)])
            {
                LastTrigger = Time(json["lastTrigger"]),
                LastRun = json["lastRun"] is { } last ? ReadRun(last) : null,
                RewoundFrom = json["rewoundFrom"] is { } from ? Time(from) : 0,
                IsPaused = (bool?)json["paused"] ?? false,
                EarlierRuns = [.. json["earlier"]?.AsArray().Select(ReadEarlier) ?? []],
                Next = json["next"] is { } next ? Time(next) : null,
            };
        }
        catch (Exception edited) when (edited is JsonException or InvalidOperationException or FormatException or ArgumentException)
        {
            return null;
        }
    }

    static JsonNode Write(TickRun run) => new JsonObject
    {
        ["at"] = run.Tick.At,
        ["triggered"] = run.Tick.IsTriggered,
        ["attempt"] = run.Attempt,
        ["host"] = run.Host,
        ["token"] = run.Token,
        ["startedAt"] = run.StartedAt,
        ["endedAt"] = run.EndedAt,
        ["error"] = run.Error,
    };

    static TickRun ReadRun(JsonNode? node)
    {
        var json = Required(node);
        return new TickRun(
            new TickId(Time(json["at"]), (bool)Required(json["triggered"])), (int)Required(json["attempt"]),
            (string)Required(json["host"])!, (long)Required(json["token"]), Time(json["startedAt"]))
        {
            EndedAt = json["endedAt"] is { } ended ? Time(ended) : null,
            Error = (string?)json["error"],
        };
    }

    /// <summary>Without member names, because every tick sends all of them to the voters twice.</summary>
    static JsonNode WriteEarlier(TickRun run) =>
        new JsonArray(run.Tick.At, run.Tick.IsTriggered, run.Attempt, run.Host, run.StartedAt, run.EndedAt ?? run.StartedAt, run.Error);

    static TickRun ReadEarlier(JsonNode? node) =>
        Required(node).AsArray() is [var at, { } triggered, { } attempt, { } host, var started, var ended, var error, ..]
            ? new TickRun(new TickId(Time(at), (bool)triggered), (int)attempt, (string)host!, Token: 0, Time(started))
            {
                EndedAt = Time(ended),
                Error = (string?)error,
            }
            : throw new FormatException();

    static long Time(JsonNode? node) => (long)Required(node) is >= 0 and < MaxTime and var time ? time : throw new FormatException();

    static JsonNode Required(JsonNode? node) => node ?? throw new FormatException();
}
