using System.Net;
using Gossip.Images.Formats;
using Gossip.Images.Storage;

namespace Gossip.Images.Registries;

/// <summary>One blob on its way into the store. Each attempt goes on where the last one ended, whichever server that used.</summary>
sealed class BlobDownload(RegistryHttp http, Descriptor blob, BlobWriter writer, Action<long> progress)
{
    /// <summary>The most bytes that it has ever had.</summary>
    public long Furthest { get; private set; } = writer.Length;

    /// <summary>Returns when the blob is verified and committed.</summary>
    public async Task AttemptAsync(RegistrySession source, CancellationToken cancel)
    {
        if (writer.Length >= blob.Size) writer.Reset(); // the server must have its say, even if only the commit had failed
        var resumes = writer.Length > 0;
        try
        {
            using (var response = await source.BlobAsync(blob.Digest, writer.Length, cancel).ConfigureAwait(false))
                await ReadAsync(source, response, cancel).ConfigureAwait(false);
            await writer.CommitAsync(blob.Digest, cancel).ConfigureAwait(false);
        }
        catch (RegistryException error) when (resumes && error.Status == HttpStatusCode.RequestedRangeNotSatisfiable)
        {
            await StartOverAsync(source, cancel).ConfigureAwait(false);
        }
        catch (InvalidDataException) when (resumes)
        {
            await StartOverAsync(source, cancel).ConfigureAwait(false); // the earlier part may have been the wrong one
        }
        catch (InvalidDataException wrong)
        {
            writer.Reset();
            throw new RegistryException($"corrupt blob from {source.Name}. Push the image again ({wrong.Message})");
        }
    }

    Task StartOverAsync(RegistrySession source, CancellationToken cancel)
    {
        writer.Reset();
        return AttemptAsync(source, cancel);
    }

    async Task ReadAsync(RegistrySession source, HttpResponseMessage response, CancellationToken cancel)
    {
        var headers = response.Content.Headers;
        var isPart = response.StatusCode == HttpStatusCode.PartialContent;
        var start = isPart ? headers.ContentRange?.From ?? writer.Length : 0;
        if (start > writer.Length) throw new InvalidDataException($"it sent another part of {blob.Digest} than was requested");
        if ((isPart ? headers.ContentRange?.Length : headers.ContentLength) is { } size && size != blob.Size)
            throw new InvalidDataException($"{blob.Digest} has {size} bytes, but its manifest says {blob.Size}");
        var known = writer.Length - start; // from a server that ignores Range
        await http.ReadAsync(response, async part =>
        {
            var skipped = (int)Math.Min(known, part.Length);
            known -= skipped;
            if (part.Length - skipped > blob.Size - writer.Length)
                throw new InvalidDataException($"{blob.Digest} is longer than the {blob.Size} bytes that its manifest says");
            await writer.WriteAsync(part[skipped..], cancel).ConfigureAwait(false);
            Furthest = Math.Max(Furthest, writer.Length);
            progress(writer.Length);
            return true;
        }, cancel).ConfigureAwait(false);
        if (writer.Length < blob.Size)
            throw new RegistryException($"{source.Name} sent only a part of {blob.Digest.Short}. Check the network") { IsTransient = true };
    }
}
