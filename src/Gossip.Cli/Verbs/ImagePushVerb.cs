using System.CommandLine;
using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Cli.Pushing;
using Gossip.Core.Templates;

namespace Gossip.Cli.Verbs;

/// <summary>Pushes an archive, or an image of the local engine, to the cluster.</summary>
static class ImagePushVerb
{
    public static Command Create(Option<string> server, Option<bool> json)
    {
        var source = new Argument<string>("source")
        {
            Description = "An archive, an OCI layout directory, - for standard input, or an image of the local Docker or Podman",
        };
        var name = new Argument<string?>("name")
        {
            Description = "Its name in the cluster, such as web:1 or shop/web:1; default: the name that it has, without a registry",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var command = new Command("push", """
            Push an image to the cluster, and print the name to put in a pod.

            Sends only the layers that the cluster lacks, and returns when two nodes hold
            the image. An archive may be compressed with gzip or zstd.

            Examples:
              gossip image push web.tar web:1
              gossip image push shop/web:1
              docker save web:1 | gossip image push -
            """) { source, name };
        command.SetAction(async (parsed, cancel) =>
        {
            var (from, asJson) = (parsed.GetValue(source)!, parsed.GetValue(json));
            var named = parsed.GetValue(name) is { } text ? PushedName.Parse(text) : null;
            using var node = server.Connect(parsed);
            using var pusher = await ImagePusher.ConnectAsync(node, cancel);
            using var archive = await OpenAsync(from, cancel);
            var pushed = new JsonArray();
            foreach (var (image, target) in Choose(archive.Images, named, from))
            {
                var sent = await PushProgress.PushAsync(pusher, image, target, asJson, cancel);
                if (!asJson) Output.Line(target.ToString());
                pushed.Add((JsonNode)new JsonObject
                {
                    ["image"] = target.ToString(),
                    ["digest"] = image.Root.Digest.ToString(),
                    ["size"] = image.Size,
                    ["sent"] = sent,
                });
            }
            if (asJson) Output.Json(pushed.ToJsonString(ResponseJson.Default.Options));
            return 0;
        });
        return command;
    }

    static async Task<ImageArchive> OpenAsync(string source, CancellationToken cancel)
    {
        if (source == "-")
            return Console.IsInputRedirected
                ? await ImageArchive.OpenAsync("standard input", () => ArchiveFiles.ReadAsync(Console.OpenStandardInput(), cancel), cancel)
                : throw new CliFailure("standard input is a terminal: pipe an archive in, or name a file", 2);
        // An image is often named after its source directory, which is no archive.
        if (File.Exists(source) || File.Exists(Path.Combine(source, "oci-layout")))
            return await ImageArchive.OpenAsync(source, () => ArchiveFiles.OpenAsync(source, cancel), cancel);
        if (!ImageName.TryRead(source, out var name) || Path.GetExtension(source) is ".tar" or ".gz" or ".tgz" or ".zst")
            return Directory.Exists(source)
                ? await ImageArchive.OpenAsync(source, () => ArchiveFiles.OpenAsync(source, cancel), cancel)
                : throw new CliFailure($"{source}: no such file", 2);
        var isId = source.Length >= 12 && source.All(char.IsAsciiHexDigitLower);
        var image = name is { Tag: "", Digest: "" } && !isId ? $"{source}:latest" : source;
        return await (await LocalEngine.FindHolderAsync(image)).SaveAsync(image, cancel);
    }

    /// <summary>Without a name, every image goes under each name that it has.</summary>
    static List<(LocalImage Image, PushedName Name)> Choose(IReadOnlyList<LocalImage> images, PushedName? name, string source)
    {
        if (name is null)
            return images.All(image => image.Names.Count > 0)
                ? [.. images.SelectMany(image => image.Names.Select(PushedName.Parse).Distinct(), (image, each) => (image, each))]
                : throw new CliFailure($"an image in {source} has no name: give it one, as in 'gossip image push {source} web:1'", 2);
        LocalImage[] matches = [.. images.Where(image =>
            images.Count == 1 || image.Tags.Contains(name.Reference) || image.Names.Select(PushedName.Parse).Contains(name))];
        return matches is [var only]
            ? [(only, name)]
            : throw new CliFailure($"{source} has {images.Count} images: name one of them, or give no name to push all", 2,
                images.SelectMany(image => image.Names.Union(image.Tags)));
    }
}
