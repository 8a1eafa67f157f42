using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Cli.Pushing;
using Gossip.Kubernetes.Kinds.Showing;

namespace Gossip.Cli.Verbs;

/// <summary>The images that were pushed to the cluster.</summary>
static class ImageVerb
{
    /// <summary>As lists show a digest.</summary>
    const int ShortDigest = 12;

    public static Command Create()
    {
        var (server, json) = (ServerOption.Create(), ServerOption.Json());
        server.Recursive = json.Recursive = true;
        var list = new Command("list", """
            List the pushed images that you may pull.

            COPIES counts the live nodes that keep the image.
            """);
        var command = new Command("image", """
            Push, list and remove the cluster's own images.

            Examples:
              gossip image push web.tar web:1
              gossip image list
              gossip image remove web:1
            """) { server, json, ImagePushVerb.Create(server, json), list, Remove(server, json), ImageLoginVerb.Create(server, json) };
        command.SetAction(ListAsync);
        list.SetAction(ListAsync);
        return command;

        async Task<int> ListAsync(ParseResult parsed, CancellationToken cancel)
        {
            using var node = server.Connect(parsed);
            await ImagePusher.CheckRegistryAsync(node, cancel);
            var images = await ImagesAsync(node, cancel);
            if (parsed.GetValue(json)) Output.Json(images.ToJsonString(ResponseJson.Default.Options));
            else if (images.Count == 0) Output.Note("no images: push one with 'gossip image push IMAGE'");
            else Screen.Draw(Table(images).Draw());
            return 0;
        }
    }

    static Command Remove(Option<string> server, Option<bool> json)
    {
        var names = new Argument<string[]>("name")
        {
            Description = "REPOSITORY:TAG, or REPOSITORY@DIGEST for an image with all its tags",
            Arity = ArgumentArity.OneOrMore,
        };
        var force = new Option<bool>("--force") { Description = "Remove it even if a workload uses it" };
        var command = new Command("remove", """
            Remove pushed images.

            Removes the tag, and the image if it has no other. Refuses an image that a
            workload uses.

            Examples:
              gossip image remove web:1
              gossip image remove shop/web@4f2a9c01d7be --force
            """) { names, force };
        command.SetAction(async (parsed, cancel) =>
        {
            using var node = server.Connect(parsed);
            await ImagePusher.CheckRegistryAsync(node, cancel);
            var (removed, query, failed) = (new JsonArray(), parsed.GetValue(force) ? "?force=true" : "", false);
            foreach (var text in parsed.GetValue(names)!)
                try
                {
                    var name = PushedName.Parse(await ExpandAsync(node, text, cancel));
                    var response = await node.DeleteAsync($"v2/{name.Repository}/_gossip/images/{name.Reference}{query}", cancel);
                    removed.Add((JsonNode)name.ToString());
                    if (!parsed.GetValue(json)) Output.Line($"{name} removed");
                    if (response.TextOrNone("warning") is { Length: > 0 } warning) Output.Note($"warning: {name}: {warning}");
                }
                catch (CliFailure failure)
                {
                    Output.Note($"cannot remove {text}: {failure.Message}");
                    failed = true;
                }
            if (parsed.GetValue(json)) Output.Json(removed.ToJsonString(ResponseJson.Default.Options));
            return failed ? 1 : 0;
        });
        return command;
    }

    /// <summary>Completes a digest that is written as the list shows it.</summary>
    static async Task<string> ExpandAsync(NodeClient node, string text, CancellationToken cancel)
    {
        if (text.Split('@') is not [var prefix, { Length: ShortDigest } digest]) return text;
        var repository = PushedName.Parse(prefix).Repository;
        return (await ImagesAsync(node, cancel)).Where(image => image.Text("repository") == repository && ShortDigestOf(image) == digest)
            .Select(image => $"{prefix}@{image.Text("digest")}").Distinct().ToArray() is [var only]
            ? only
            : throw new CliFailure("no single image has that digest: see 'gossip image list --json'");
    }

    static async Task<JsonArray> ImagesAsync(NodeClient node, CancellationToken cancel) =>
        (await node.GetAsync("v2/_gossip/images", cancel)).Items("images");

    static string ShortDigestOf(JsonNode? image) => string.Concat(image.Text("digest").Split(':')[^1].Take(ShortDigest));

    static TextTable Table(JsonArray images)
    {
        var table = new TextTable("IMAGE", "DIGEST", "SIZE", "AGE", "COPIES");
        foreach (var image in images)
        {
            var copies = image.Number("copies");
            var tone = copies switch { 0 => Tone.Bad, 1 => Tone.Waiting, _ => Tone.Good };
            table.Add(
                image.Text("image").Split('@')[0] + (image.Text("tag").Length > 0 ? "" : " (no tag)"), ShortDigestOf(image),
                PushProgress.Size(image.Part("size").GetValue<long>()), Ages.Since(image.Part("pushedAt"), DateTimeOffset.UtcNow),
                new Cell(copies.ToString(CultureInfo.InvariantCulture), tone));
        }
        return table;
    }
}
