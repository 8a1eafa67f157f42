using Gossip.Images.Formats;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Extensions;
using Microsoft.Net.Http.Headers;

namespace Gossip.Registry;

/// <summary>Layers and configurations. One is found only through a repository that has it.</summary>
static class BlobEndpoints
{
    const int BufferBytes = 64 << 10;

    public static async Task GetAsync(RegistryCall call)
    {
        var digest = RegistryCall.ParseDigest(call.Path.Reference);
        var size = await call.Pushed.SizeOfBlobAsync(call.Repository, digest, call.Aborted) ?? throw Unknown(call, digest);
        // Opened before any header is set: fetching it from another node may fail.
        await using var blob = call.IsHead
            ? null
            : await call.Pushed.OpenBlobAsync(call.Repository, digest, call.Aborted) ?? throw Unknown(call, digest);
        var range = blob is null ? null : RangeOf(call, size);
        call.Response.Headers.AcceptRanges = "bytes";
        var (first, length) = range ?? (0, size);
        if (!call.Describe("application/octet-stream", digest, length) || blob is null) return;
        if (range is not null)
        {
            call.Response.StatusCode = StatusCodes.Status206PartialContent;
            call.Response.Headers.ContentRange = new ContentRangeHeaderValue(first, first + length - 1, size).ToString();
        }
        blob.Position = first;
        await StreamCopyOperation.CopyToAsync(blob, call.Response.Body, length, BufferBytes, call.Aborted);
    }

    /// <summary>Deleting a layer would break the images that have it, and the specification lets a registry refuse.</summary>
    public static async Task DeleteAsync(RegistryCall call)
    {
        var digest = RegistryCall.ParseDigest(call.Path.Reference);
        throw await call.Pushed.SizeOfBlobAsync(call.Repository, digest, call.Aborted) is null
            ? Unknown(call, digest)
            : RegistryError.Unsupported("a blob is deleted when no image has it: delete the manifest instead");
    }

    /// <summary>Null for the whole blob. RFC 9110 lets a server ignore a request for several ranges.</summary>
    static (long First, long Length)? RangeOf(RegistryCall call, long size)
    {
        if (!call.Request.Headers.Range.ToString().StartsWith("bytes=", StringComparison.OrdinalIgnoreCase)) return null;
        var ranges = call.Request.GetTypedHeaders().Range?.Ranges;
        if (ranges?.Count > 1) return null;
        if (ranges?.SingleOrDefault() is { } range && (range.From ?? Math.Max(0, size - range.To!.Value)) is var first && first < size)
            return (first, (range.From is null ? size - 1 : Math.Min(range.To ?? size, size - 1)) - first + 1);
        call.Response.Headers.ContentRange = new ContentRangeHeaderValue(size).ToString();
        throw RegistryError.SizeInvalid($"the range is not within the blob's {size} bytes", StatusCodes.Status416RangeNotSatisfiable);
    }

    static RegistryError Unknown(RegistryCall call, Digest digest) => RegistryError.BlobUnknown($"{call.Repository} has no blob {digest}");
}
