using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Formats;

namespace Gossip.Cli.Pushing;

/// <summary>Finds the digests of the images that an application builds, by their names.</summary>
static class BuildRunner
{
    /// <summary>Builds all before it pushes one, so that a failed build moves no tag in the cluster.</summary>
    public static async Task<Dictionary<string, string>> BuildAsync(
        NodeClient node, IReadOnlyList<ImageBuild> builds, bool json, CancellationToken cancel)
    {
        using var pusher = await ImagePusher.ConnectAsync(node, cancel);
        var engine = await LocalEngine.FindBuilderAsync();
        foreach (var build in builds)
        {
            Output.Note($"building {build.Name}");
            await engine.BuildAsync(build, build.Image, cancel);
        }
        var digests = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var build in builds)
        {
            using var archive = await engine.SaveAsync(build.Image, cancel);
            await PushProgress.PushAsync(pusher, archive.Images[0], PushedName.Parse(build.Image), json, cancel);
            digests[build.Image] = archive.Images[0].Root.Digest.ToString();
        }
        return digests;
    }

    /// <summary>Those of the last apply, as far as a node says.</summary>
    public static async Task<Dictionary<string, string>> FindEarlierAsync(
        NodeClient node, IReadOnlyList<ImageBuild> builds, CancellationToken cancel)
    {
        var digests = new Dictionary<string, string>(StringComparer.Ordinal);
        try
        {
            foreach (var build in builds)
                if (await ImagePusher.FindDigestAsync(node, PushedName.Parse(build.Image), cancel) is { } digest)
                    digests[build.Image] = digest;
        }
        catch (CliFailure)
        {
            // A command that needs the node reports that itself.
        }
        foreach (var build in builds)
            Output.Note(digests.ContainsKey(build.Image)
                ? $"{build.Name} shows its last build: only 'gossip apply' builds it again"
                : $"{build.Name} is not built yet: 'gossip apply' builds and pushes {build.Image}");
        return digests;
    }
}
