using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using Gossip.Cli.Client;

namespace Gossip.Cli.Storage;

/// <summary>A claim, as the API lists it.</summary>
sealed record VolumeInfo(JsonNode Json)
{
    public const string Root = "gossip/v1/volumes";

    public string Namespace => Json.Text("namespace");

    public string Name => Json.Text("name");

    public string[] Pods => Json.Texts("pods");

    public bool IsReplicated => Json.Flag("replicated");

    /// <summary>The claim is empty and stands for a path of its node, so no drain moves it.</summary>
    public bool IsNodePath => Json.FlagOrFalse("nodePath");

    /// <summary>What the user must do to move such a claim; empty for any other.</summary>
    public string MoveAdvice => IsNodePath
        ? $"it stands for a path of the node: copy the files, then run 'gossip volume move {Namespace}/{Name} NODE'"
        : "";

    /// <summary>Of a replicated one: it has fewer than two current copies.</summary>
    public bool IsDegraded => Json.Text("status") is "Degraded" or "NodeDown";

    /// <summary>Its owner, the node with a current second copy, and the node that is getting one. Each is empty if there is none.</summary>
    public string Node => (string?)Json["node"] ?? "";

    /// <inheritdoc cref="Node"/>
    public string Replica => (string?)Json["replica"] ?? "";

    /// <inheritdoc cref="Node"/>
    public string NextReplica => (string?)Json["nextReplica"] ?? "";

    /// <summary>Null if the node's release has no such route.</summary>
    /// <param name="measures">Have the owners measure the use, which reads every directory.</param>
    public static async Task<VolumeInfo[]?> ListAsync(
        NodeClient client, string? @namespace, string? node, CancellationToken cancel, bool measures = true)
    {
        var query = $"namespace={Uri.EscapeDataString(@namespace ?? "")}&node={Uri.EscapeDataString(node ?? "")}";
        return await client.FindAsync($"{Root}?{query}{(measures ? "" : "&measure=false")}", cancel) is { } list
            ? [.. list.Items("volumes").Select(one => new VolumeInfo(one!))]
            : null;
    }

    public static CliFailure NotServed(NodeClient client) =>
        new($"the node at {client.Server} serves no volume commands: choose another with --server");

    /// <summary>The API's path of a claim. Without a namespace, one that is not in the default one is looked for in all.</summary>
    /// <param name="text"><c>NAME</c> or <c>NAMESPACE/NAME</c>.</param>
    public static async Task<string> FindAsync(NodeClient client, string text, string? @namespace, CancellationToken cancel)
    {
        var parts = text.Split('/');
        if (parts.Length > 2 || parts.Any(part => part is "" or "." or "..")) throw new CliFailure($"'{text}' is not a claim's name", 2);
        if (parts is [var given, _] && @namespace is not null && @namespace != given)
            throw new CliFailure($"'{text}' is not in the namespace {@namespace}: leave out one of the two", 2);
        if (parts.Length == 2 || @namespace is not null) return PathOf(@namespace ?? parts[0], parts[^1]);
        try
        {
            var selector = Uri.EscapeDataString($"metadata.name={text}");
            var claims = await client.GetAsync($"api/v1/persistentvolumeclaims?fieldSelector={selector}", cancel);
            string[] spaces = [.. claims.Items("items").Select(claim => claim.Part("metadata").Text("namespace"))];
            if (spaces is [var only]) return PathOf(only, text);
            if (spaces.Length > 1 && !spaces.Contains("default"))
                throw new CliFailure($"'{text}' is ambiguous. Choose one of these:", 2, spaces.Select(space => $"{space}/{text}"));
        }
        catch (CliFailure failure) when (failure.Status == HttpStatusCode.Forbidden)
        {
            // The user may still have rights in the default namespace.
        }
        return PathOf("default", text);
    }

    public static string PathOf(string @namespace, string name) =>
        $"{Root}/{Uri.EscapeDataString(@namespace)}/{Uri.EscapeDataString(name)}";

    /// <summary>In the units in which claims are written.</summary>
    public static string Size(long bytes)
    {
        var unit = bytes < 1024 ? 0 : Math.Min(5, (int)long.Log2(bytes) / 10);
        return string.Create(CultureInfo.InvariantCulture, $"{bytes / Math.Pow(1024, unit):0.#}{(unit == 0 ? "B" : $"{" KMGTP"[unit]}i")}");
    }

    public override string ToString() => $"{Namespace}/{Name}";
}
