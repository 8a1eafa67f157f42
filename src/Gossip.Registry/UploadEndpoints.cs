using System.Buffers;
using System.Globalization;
using Gossip.Images.Formats;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using static Gossip.Registry.Uploads;

namespace Gossip.Registry;

/// <summary>Takes blobs: whole, in chunks, or from another repository. A body goes to the disk as it arrives.</summary>
sealed class UploadEndpoints(Uploads uploads, DiskSpace disk)
{
    public const long MaxBlobBytes = 32L << 30;

    const int BufferBytes = 64 << 10;

    /// <summary>Docker pauses while it compresses, so this replaces the API's minimum data rate.</summary>
    static readonly TimeSpan StallTimeout = TimeSpan.FromMinutes(1);

    public async Task StartAsync(RegistryCall call)
    {
        if (await TryMountAsync(call)) return;
        Digest? digest = call.Query("digest") is { } given ? RegistryCall.ParseDigest(given) : null;
        var algorithm = digest?.Algorithm ?? call.Query("digest-algorithm") ?? Digest.Sha256;
        if (algorithm is not (Digest.Sha256 or Digest.Sha512))
            throw RegistryError.DigestInvalid($"the algorithm '{algorithm}' is not supported: use sha256 or sha512");
        var upload = uploads.Start(call.Repository, call.Permissions.Caller.Name, algorithm);
        try
        {
            if (digest is null) Report(call, upload, StatusCodes.Status202Accepted);
            else
            {
                upload.HasEnded = true; // the client has no address to resume it at
                await CompleteAsync(call, upload, digest.Value);
            }
        }
        finally
        {
            uploads.Release(upload);
        }
    }

    public async Task ContinueAsync(RegistryCall call)
    {
        var upload = await uploads.ResumeAsync(call.Path.Reference, call.Repository, call.Permissions.Caller.Name, call.Aborted);
        try
        {
            if (call.Request.Method == "PUT") await CompleteAsync(call, upload, RegistryCall.ParseDigest(call.Query("digest")));
            else if (call.Request.Method == "PATCH")
            {
                await AppendAsync(call, upload);
                Report(call, upload, StatusCodes.Status202Accepted);
            }
            else if (call.Request.Method == "DELETE") (upload.HasEnded, call.Response.StatusCode) = (true, StatusCodes.Status204NoContent);
            else Report(call, upload, StatusCodes.Status204NoContent);
        }
        finally
        {
            uploads.Release(upload);
        }
    }

    /// <summary>A source that the caller may not pull is treated as one without the blob, so that the response reveals nothing.</summary>
    static async Task<bool> TryMountAsync(RegistryCall call)
    {
        if (Digest.TryParse(call.Query("mount")) is not { } digest) return false;
        foreach (var source in call.Query("from") is { } named ? [named] : await RepositoriesWithAsync(call, digest))
        {
            if (!Repositories.IsName(source) || !call.Permissions.MayPull(source)) continue;
            if (!await call.Pushed.MountAsync(call.Repository, source, digest, call.Aborted)) continue;
            call.Created("blobs", digest);
            return true;
        }
        return false;
    }

    static async Task<IEnumerable<string>> RepositoriesWithAsync(RegistryCall call, Digest digest)
    {
        var catalog = await call.Pushed.CatalogAsync(call.Aborted);
        return catalog.All.Where(each => each.Blobs.Any(blob => blob.Digest == digest)).Select(each => each.Repository).Distinct();
    }

    async Task CompleteAsync(RegistryCall call, Upload upload, Digest digest)
    {
        await AppendAsync(call, upload);
        upload.HasEnded = true;
        using var hold = call.Images.Blobs.Hold(digest);
        try
        {
            await (upload.Writer ??= call.Images.Blobs.Create(upload.Algorithm)).CommitAsync(digest, call.Aborted);
        }
        catch (InvalidDataException mismatch)
        {
            throw RegistryError.DigestInvalid(mismatch.Message);
        }
        call.Pushed.AddUpload(call.Repository, digest);
        call.Created("blobs", digest);
    }

    async Task AppendAsync(RegistryCall call, Upload upload)
    {
        var end = EndOfChunk(call, upload);
        await AdmitAsync(call, upload, (end - upload.Length) ?? 0);
        if (call.Context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { } limit) limit.MaxRequestBodySize = null;
        if (call.Context.Features.Get<IHttpMinRequestBodyDataRateFeature>() is { } rate) rate.MinDataRate = null;
        var buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
        using var stall = new CancellationTokenSource();
        using var abort = stall.Token.Register(call.Context.Abort);
        try
        {
            while (true)
            {
                stall.CancelAfter(StallTimeout);
                var read = await call.Request.Body.ReadAsync(buffer, call.Aborted);
                stall.CancelAfter(Timeout.InfiniteTimeSpan);
                if (read == 0) break;
                await AdmitAsync(call, upload, read);
                await (upload.Writer ??= call.Images.Blobs.Create(upload.Algorithm)).WriteAsync(buffer.AsMemory(0, read), call.Aborted);
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
        if (end is null || upload.Length == end) return;
        upload.HasEnded = true;
        throw RegistryError.SizeInvalid($"the chunk ends at byte {upload.Length - 1}, and its Content-Range at {end - 1}");
    }

    async ValueTask AdmitAsync(RegistryCall call, Upload upload, long bytes)
    {
        var refusal = bytes > MaxBlobBytes - upload.Length
            ? RegistryError.SizeInvalid(
                $"the blob is larger than the limit of {MaxBlobBytes >> 30} GiB: split the layer", StatusCodes.Status413PayloadTooLarge)
            : await disk.RefuseAsync(call.Images, bytes, call.Aborted);
        if (refusal is null) return;
        upload.HasEnded = true;
        throw refusal;
    }

    /// <summary>The length that the upload will have after this request, if its headers say.</summary>
    static long? EndOfChunk(RegistryCall call, Upload upload)
    {
        var (header, length) = (call.Request.Headers.ContentRange.ToString(), call.Request.ContentLength);
        if (header.Length == 0) return length is { } bytes ? upload.Length + Math.Min(bytes, MaxBlobBytes + 1) : null;
        // Some clients write HTTP's form, "bytes 0-9/*", in place of the specification's "0-9".
        if (header.Replace("bytes", "", StringComparison.Ordinal).Trim(' ', '=').Split('/')[0].Split('-', 2) is not [var from, var to]
            || !long.TryParse(from, NumberStyles.None, CultureInfo.InvariantCulture, out var first) || first != upload.Length
            || !long.TryParse(to, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var last) || last < first - 1)
        {
            Report(call, upload, StatusCodes.Status416RangeNotSatisfiable);
            throw RegistryError.UploadInvalid(
                $"the Content-Range must be FIRST-LAST, and start at {upload.Length}", StatusCodes.Status416RangeNotSatisfiable);
        }
        if (length is not null && length != last - first + 1)
            throw RegistryError.SizeInvalid($"the chunk has {length} bytes, which differs from its Content-Range");
        return Math.Min(last, MaxBlobBytes) + 1;
    }

    /// <summary>The range includes its end, and is 0-0 for an empty upload too: Docker cannot parse anything else.</summary>
    static void Report(RegistryCall call, Upload upload, int status)
    {
        call.Response.StatusCode = status;
        call.Response.Headers.Location = $"/v2/{call.Repository}/blobs/uploads/{upload.Id}";
        call.Response.Headers.Range = $"0-{Math.Max(0, upload.Length - 1)}";
        call.Response.Headers["Docker-Upload-UUID"] = upload.Id;
    }
}
