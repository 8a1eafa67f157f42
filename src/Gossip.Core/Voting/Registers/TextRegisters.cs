using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Registers;

/// <param name="Text">Null if there is none.</param>
/// <param name="Version">Of the register; 0 if it has no object.</param>
/// <param name="Error">Why the voters could not decide. A write may still have been applied.</param>
readonly record struct RegisterText(string? Text, uint Version, string? Error = null);

/// <summary>
/// A node's own state that the voters decide on. Each text is an annotation of a Lease, a kind that every release knows and kubectl shows.
/// </summary>
sealed class TextRegisters(Proposer proposer, Catalog objects)
{
    const string Annotation = "gossip.dev/state";

    /// <summary>Updates of one register take turns here, or all but one of them would conflict, again and again.</summary>
    readonly Dictionary<ObjectName, Queue<(Func<string?, Turn, string?> Change, Action<RegisterText, Turn> Done)>> waiting = [];

    public static ObjectName NameOf(string name) => new(LeaseKind.Kind, "default", name);

    /// <summary>The version of this node's gossiped copy, which can lag.</summary>
    public uint CopyVersion(ObjectName name) => objects.Find(name)?.Count ?? 0;

    public RegisterText Copy(ObjectName name) => CopyIn(objects, name);

    public static RegisterText CopyIn(Catalog objects, ObjectName name) =>
        objects.Find(name) is { Strong: { } strong } copy ? new RegisterText(TextOf(strong.Fields), copy.Count) : default;

    /// <summary>Reads the text and writes what <paramref name="change"/> makes of it, again if another write came between.</summary>
    /// <param name="change">Returns null to write nothing.</param>
    public void Update(ObjectName name, Func<string?, Turn, string?> change, Turn turn, Action<RegisterText, Turn> done)
    {
        if (waiting.TryGetValue(name, out var queue))
        {
            queue.Enqueue((change, done));
            return;
        }
        waiting.Add(name, queue = new());
        Apply(name, change, turn, (result, later) =>
        {
            waiting.Remove(name);
            done(result, later);

            // Without a majority each would fail after a timeout of its own, so they fail together.
            foreach (var next in queue)
                if (result.Error is null) Update(name, next.Change, later, next.Done);
                else next.Done(result, later);
        });
    }

    void Apply(ObjectName name, Func<string?, Turn, string?> change, Turn turn, Action<RegisterText, Turn> done) =>
        proposer.Take(new ReadObject(name), null, turn, (reply, later) =>
        {
            var read = ResultOf(reply);
            if (read.Error is not null || change(read.Text, later) is not { } text)
            {
                done(read, later);
                return;
            }
            var json = new JsonObject { [Annotation] = text }.ToJsonString();
            ImmutableArray<ObjectField> fields = [new(Fields.Annotations, Encoding.UTF8.GetBytes(json))];
            Request write = read.Version == 0
                ? new CreateObject(name, "coordination.k8s.io/v1", fields)
                : new ReplaceObject(name, read.Version, fields);
            proposer.Take(write, null, later, (written, last) =>
            {
                if (written is Refused { Because: not RefusedBecause.Unavailable }) Apply(name, change, last, done);
                else done(ResultOf(written), last);
            });
        });

    static RegisterText ResultOf(Reply reply) => reply switch
    {
        ObjectStored stored => new RegisterText(TextOf(stored.Object.Fields), stored.Object.Count),
        Refused { Because: not RefusedBecause.NotFound } refused => new RegisterText(null, 0, refused.Message),
        _ => default,
    };

    static string? TextOf(ImmutableArray<ObjectField> fields)
    {
        try
        {
            using var annotations = JsonDocument.Parse(ObjectRules.Json(fields, Fields.Annotations));
            return JsonTexts.Member(annotations.RootElement, Annotation, JsonValueKind.String)?.GetString();
        }
        catch (Exception edited) when (JsonTexts.IsBroken(edited))
        {
            return null;
        }
    }
}
