using Gossip.Images.Formats;
using Gossip.Images.Storage;

namespace Gossip.Images.Registries;

/// <summary>A repository as one credential sees it. It keeps tokens, so use one for all requests of a pull. Thread-safe.</summary>
/// <remarks>Errors of registries and of the network are RegistryExceptions. An IOException is from this node's disk.</remarks>
sealed class RemoteRepository(string name, RegistryHttp http, SourceOrder sources)
{
    /// <summary>Registries limit the rate of GETs, so a manifest that resolving had to get is not requested twice.</summary>
    volatile Manifest? resolved;

    /// <summary>Success also proves that the credential may pull.</summary>
    public Task<Digest> ResolveAsync(string tagOrDigest, CancellationToken cancel) => sources.TryAsync(async source =>
    {
        var wanted = Digest.TryParse(tagOrDigest);
        try
        {
            using var head = await source.ManifestAsync(HttpMethod.Head, tagOrDigest, cancel).ConfigureAwait(false);
            if (head.Headers.NonValidated.TryGetValues("Docker-Content-Digest", out var header)
                && Digest.TryParse(header.ToString()) is { } digest && (wanted ?? digest) == digest)
                return digest;
        }
        catch (RegistryException error) when (error is { Status: not null, IsTransient: false })
        {
            // Some servers do not take HEAD, and only the response to a GET says why it failed.
        }
        return (resolved = await GetAsync(source, tagOrDigest, wanted, cancel).ConfigureAwait(false)).Digest;
    }, () => 0, cancel);

    public Task<Manifest> GetManifestAsync(Digest digest, CancellationToken cancel) => resolved is { } known && known.Digest == digest
        ? Task.FromResult(known)
        : sources.TryAsync(source => GetAsync(source, digest.ToString(), digest, cancel), () => 0, cancel);

    /// <summary>Downloads a blob, even if the store has it. What a failed call got is kept for the next one.</summary>
    /// <param name="progress">Takes the number of bytes so far.</param>
    public async Task DownloadAsync(Descriptor blob, BlobStore into, Action<long> progress, CancellationToken cancel)
    {
        // With the repository, so that nobody can complete the part of a private blob from a registry of their own.
        var key = $"{name}@{blob.Digest}";
        var (writer, keeps) = (into.Resume(key) ?? into.Create(blob.Digest.Algorithm), false);
        var download = new BlobDownload(http, blob, writer, progress);
        try
        {
            await sources.TryAsync(async source =>
            {
                await download.AttemptAsync(source, cancel).ConfigureAwait(false);
                return true;
            }, () => download.Furthest, cancel).ConfigureAwait(false);
        }
        catch (RegistryException error) when (error.IsNotFound && !blob.Urls.IsEmpty)
        {
            // Fetching them would let any image make a node send requests into its private network.
            throw new RegistryException($"foreign layers are not fetched. Push layer {blob.Digest.Short} with the image")
            {
                Status = error.Status,
            };
        }
        catch (Exception error) when (error is RegistryException or OperationCanceledException)
        {
            keeps = writer.Length > 0;
            throw;
        }
        finally
        {
            if (keeps) into.Suspend(key, writer);
            else writer.Dispose();
        }
    }

    async Task<Manifest> GetAsync(RegistrySession source, string reference, Digest? wanted, CancellationToken cancel)
    {
        using var response = await source.ManifestAsync(HttpMethod.Get, reference, cancel).ConfigureAwait(false);
        try
        {
            var bytes = await http.ReadAllAsync(response, Manifest.MaxBytes, cancel).ConfigureAwait(false)
                ?? throw new InvalidDataException($"the manifest is larger than the limit of {Manifest.MaxBytes >> 20} MiB");
            if (response.Content.Headers.ContentType?.MediaType == "text/html" && bytes is not [(byte)'{', ..])
                throw new InvalidDataException("it is a web page. Check that the address is a registry's");
            var manifest = Manifest.Parse(bytes, wanted?.Algorithm ?? Digest.Sha256);
            return (wanted ?? manifest.Digest) == manifest.Digest
                ? manifest
                : throw new InvalidDataException("it does not match its digest. Push the image again");
        }
        catch (InvalidDataException wrong)
        {
            throw new RegistryException($"bad manifest: {wrong.Message} (from {source.Name})");
        }
    }
}
