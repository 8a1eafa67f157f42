using System.Net;
using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Kubernetes.Draining;

namespace Gossip.Cli.Storage;

/// <summary>A claim, as the API lists it.</summary>
sealed record VolumeInfo(JsonNode Json)
{
    public string Namespace => Json.Text("namespace");

    public string Name => Json.Text("name");

    public string[] Pods => Json.Texts("pods");

    public bool IsReplicated => Json.Flag("replicated");

    /// <summary>Its owner, and the node with a current second copy. Each is empty if there is none.</summary>
    public string Node => (string?)Json["node"] ?? "";

    /// <inheritdoc cref="Node"/>
    public string Replica => (string?)Json["replica"] ?? "";

    /// <summary>Null if the node's release has no such route.</summary>
    /// <param name="measures">Have the owners measure the use, which reads every directory.</param>
    public static async Task<VolumeInfo[]?> ListAsync(
        NodeClient client, string? @namespace, string? node, CancellationToken cancel, bool measures = true)
    {
        var query = $"namespace={Uri.EscapeDataString(@namespace ?? "")}&node={Uri.EscapeDataString(node ?? "")}";
        return await client.FindAsync($"{ClaimInfo.Root}?{query}{(measures ? "" : "&measure=false")}", cancel) is { } list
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
        if (parts.Length == 2 || @namespace is not null) return ClaimInfo.PathOf(@namespace ?? parts[0], parts[^1]);
        try
        {
            var selector = Uri.EscapeDataString($"metadata.name={text}");
            var claims = await client.GetAsync($"api/v1/persistentvolumeclaims?fieldSelector={selector}", cancel);
            string[] spaces = [.. claims.Items("items").Select(claim => claim.Part("metadata").Text("namespace"))];
            if (spaces is [var only]) return ClaimInfo.PathOf(only, text);
            if (spaces.Length > 1 && !spaces.Contains("default"))
                throw new CliFailure($"'{text}' is ambiguous. Choose one of these:", 2, spaces.Select(space => $"{space}/{text}"));
        }
        catch (CliFailure failure) when (failure.Status == HttpStatusCode.Forbidden)
        {
            // The user may still have rights in the default namespace.
        }
        return ClaimInfo.PathOf("default", text);
    }

    public override string ToString() => $"{Namespace}/{Name}";
}
