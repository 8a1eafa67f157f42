using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Images.Pushed;

/// <summary>The images of <see cref="VolumeSeed"/>s. They may hold a database, so they are more private than other images.</summary>
static class SeedImages
{
    /// <summary>Null for the repository of an ordinary image.</summary>
    public static string? NamespaceOf(string repository) =>
        repository.Split('/') is [var @namespace, VolumeSeed.Repositories, _] ? @namespace : null;

    /// <inheritdoc cref="IImageSource.DiscardSeedAsync"/>
    public static async Task DiscardAsync(
        PushedImages pushed, string podNamespace, string image, Action<NodeNote> note, CancellationToken cancel)
    {
        // A pod's author chooses the name, and must not be able to remove other images with it.
        if (!ImageName.TryRead(image, out var name) || name.Registry != PushedImages.Registry
            || NamespaceOf(name.Repository) != podNamespace || Formats.Digest.TryParse(name.Digest) is not { } digest) return;
        try
        {
            await pushed.DeleteManifestAsync(name.Repository, digest, cancel).ConfigureAwait(false);
        }
        catch (Exception failed) when (failed is PushException or IOException)
        {
            note(new NodeNote(
                NoteLevel.Warning, "ImageNotRemoved", image, $"{failed.Message}. Remove it with 'gossip image remove IMAGE'"));
        }
    }
}
