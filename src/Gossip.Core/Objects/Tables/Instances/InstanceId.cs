using System.Security.Cryptography;
using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Tables.Instances;

/// <summary>Identifies an instance. Keys are any text, so rows, pods and locks are named by a hash.</summary>
readonly record struct InstanceId(string Set, string Hash)
{
    public const string Kind = "Instance.gossip.dev";

    /// <summary>96 bits of SHA-256, because the app's users may choose the keys.</summary>
    public const int HashLength = 24;

    public ObjectName Name => new(Kind, InstanceSetKind.Namespace, $"{Set}.{Hash}");

    public static InstanceId Of(string set, string key) =>
        new(set, Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{set}/{key}")), 0, HashLength / 2));

    /// <summary>Null for any other object.</summary>
    public static InstanceId? Of(ObjectName name) =>
        name is { Kind: Kind, Namespace: InstanceSetKind.Namespace } && name.Name.Split('.') is [var set, { Length: HashLength } hash]
            ? new InstanceId(set, hash)
            : null;

    public static InstanceId Read(ref MessagePackReader reader) =>
        new(Codec.ReadText(ref reader, Limits.Label, "instance.set"), Codec.ReadText(ref reader, HashLength, "instance.hash"));

    /// <summary>A DNS label that shows as much of the key as it can, such as <c>camera-door-17-3fa94c0be21d</c>.</summary>
    public string PodNameFor(string key)
    {
        const int ShownHash = 12, MaxReadable = Limits.Label - ShownHash - 1;
        var name = new StringBuilder(Limits.Label);
        foreach (var letter in $"{Set}-{key}")
        {
            if (name.Length == MaxReadable) break;
            if (char.IsAsciiLetterOrDigit(letter)) name.Append(char.ToLowerInvariant(letter));
            else if (name is [.., not '-']) name.Append('-');
        }
        if (name is [.., not '-']) name.Append('-');
        return name.Append(Hash, 0, ShownHash).ToString();
    }
}
