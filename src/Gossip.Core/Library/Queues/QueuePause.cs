using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;

namespace Gossip.Core.Queues;

/// <summary>Whether a queue is paused. It is a ConfigMap apart from the <see cref="QueueSpec"/>, which each deployment replaces.</summary>
static class QueuePause
{
    public const string Field = "data.paused";

    const string Prefix = "gossip-pause-";

    public static ObjectName NameOf(string queue) => new(ConfigMapKind.Kind, "kube-system", Prefix + queue);

    /// <summary>The queue that a ConfigMap is for, or null.</summary>
    public static string? QueueOf(ObjectName config) =>
        config.Name.StartsWith(Prefix, StringComparison.Ordinal) && config == NameOf(config.Name[Prefix.Length..])
            ? config.Name[Prefix.Length..]
            : null;

    public static bool Of(string queue, Catalog objects) => objects.Find(NameOf(queue)) is { } stored && Read(stored.Json(Field));

    public static bool Read(ReadOnlyMemory<byte> field) => field.Span.SequenceEqual("\"true\""u8);

    public static ObjectField ToField(bool isPaused) => new(Field, Encoding.UTF8.GetBytes(isPaused ? "\"true\"" : "\"false\""));
}
