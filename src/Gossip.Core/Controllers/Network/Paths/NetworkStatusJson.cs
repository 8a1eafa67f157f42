using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.View;

namespace Gossip.Core.Network;

/// <summary>The stored form of a <see cref="NetworkStatus"/>. Members that are empty or false are left out.</summary>
static class NetworkStatusJson
{
    static readonly string[] KindNames = ["route", "vxlan", "wireguard", "relay"];

    public static string NameOf(PathKind kind) => KindNames[(int)kind];

    /// <summary>The node's row keeps its last status after a restart without the kernel network.</summary>
    public static bool IsPublishedBy(NodeView node) => node.Labels[NetworkTerms.PoliciesLabel] == "true";

    public static NetworkStatus? Of(NodeView node, ClusterView view) => IsPublishedBy(node)
        ? Read(view.ObjectIndex.Find(RangeBook.NameOf(node.Member.Name))?[PodRangeKind.NetworkField] ?? default)
        : null;

    public static NetworkStatus? Read(ReadOnlyMemory<byte> json)
    {
        if (JsonTexts.TryParse(json) is not { ValueKind: JsonValueKind.Object } status) return null;
        var paths = JsonTexts.Member(status, "paths", JsonValueKind.Array);
        var plain = JsonTexts.Member(status, "plain", JsonValueKind.Array);
        return new NetworkStatus(Text(status, "machine"))
        {
            HasResponder = JsonTexts.IsTrue(status, "responder"),
            IsPortTaken = JsonTexts.IsTrue(status, "portTaken"),
            Key = Text(status, "key"),
            Port = Number(status, "port") is > 0 and var port ? port : NetworkStatus.VpnPort,
            KeyProblem = Text(status, "keyProblem"),
            IsMapped = JsonTexts.IsTrue(status, "mapped"),
            UsesPodAddress = JsonTexts.IsTrue(status, "podAddress"),
            Paths = paths is { } list ? [.. list.EnumerateArray().Select(ReadPath).OfType<PathStatus>()] : [],
            PlainPeers = Names(plain),
            EarlierPeers = Names(JsonTexts.Member(status, "earlier", JsonValueKind.Array)),
            IsFromEarlierRelease = plain is null,
        };
    }

    public static byte[] Write(NetworkStatus status)
    {
        var json = new JsonObject { ["machine"] = status.Machine };
        if (status.HasResponder) json["responder"] = true;
        if (status.IsPortTaken) json["portTaken"] = true;
        Add(json, "key", status.Key);
        json["port"] = (int)status.Port;
        Add(json, "keyProblem", status.KeyProblem);
        if (status.IsMapped) json["mapped"] = true;
        if (status.UsesPodAddress) json["podAddress"] = true;
        if (!status.Paths.IsEmpty) json["paths"] = new JsonArray([.. status.Paths.Select(WritePath)]);
        if (!status.EarlierPeers.IsEmpty) json["earlier"] = new JsonArray([.. status.EarlierPeers.Select(name => (JsonNode)name)]);

        // Even an empty list is written, because its absence marks an earlier release.
        if (!status.IsFromEarlierRelease) json["plain"] = new JsonArray([.. status.PlainPeers.Select(name => (JsonNode)name)]);
        return Encoding.UTF8.GetBytes(json.ToJsonString());
    }

    /// <summary>Null for a kind of path that a later release has added.</summary>
    static PathStatus? ReadPath(JsonElement path)
    {
        var kind = Array.IndexOf(KindNames, Text(path, "kind"));
        if (kind < 0) return null;
        return new PathStatus(Text(path, "peer"), (PathKind)kind)
        {
            Mtu = Number(path, "mtu"),
            IsDown = JsonTexts.IsTrue(path, "down"),
            WasEncrypted = JsonTexts.IsTrue(path, "encrypted"),
            Endpoint = Text(path, "endpoint"),
            Relay = Text(path, "relay"),
            Problem = Text(path, "problem"),
            Remedy = Text(path, "remedy"),
        };
    }

    static JsonNode WritePath(PathStatus path)
    {
        var json = new JsonObject { ["peer"] = path.Peer, ["kind"] = NameOf(path.Kind) };
        if (path.Mtu > 0) json["mtu"] = path.Mtu;
        if (path.IsDown) json["down"] = true;
        if (path.WasEncrypted) json["encrypted"] = true;
        Add(json, "endpoint", path.Endpoint);
        Add(json, "relay", path.Relay);
        Add(json, "problem", path.Problem);
        Add(json, "remedy", path.Remedy);
        return json;
    }

    static void Add(JsonObject json, string name, string text)
    {
        if (text.Length > 0) json[name] = text;
    }

    static ImmutableArray<string> Names(JsonElement? list) =>
        list is { } names ? [.. names.EnumerateArray().Select(name => name.ToString())] : [];

    static string Text(JsonElement of, string name) => JsonTexts.Text(of, name) ?? "";

    static ushort Number(JsonElement of, string name) =>
        JsonTexts.Member(of, name, JsonValueKind.Number) is { } number && number.TryGetUInt16(out var value) ? value : default;
}
