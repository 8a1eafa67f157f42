using System.Buffers;
using Gossip.Images.Formats;
using Microsoft.AspNetCore.Http;
using ContentTypes = Gossip.Kubernetes.Api.Http.MediaTypes;

namespace Gossip.Registry;

/// <summary>Manifests and indexes, by tag or by digest. They are kept byte for byte, and never converted.</summary>
static class ManifestEndpoints
{
    public static async Task GetAsync(RegistryCall call)
    {
        var found = await call.Pushed.FindAsync(call.Repository, call.Reference(), call.Aborted) ?? throw Unknown(call);
        var manifest = call.IsHead ? null : await call.Pushed.ReadManifestAsync(found, call.Aborted);
        if (call.Describe(found.Descriptor.MediaType, found.Descriptor.Digest, found.Descriptor.Size) && manifest is not null)
            await call.Response.Body.WriteAsync(manifest.Bytes, call.Aborted);
    }

    public static async Task PutAsync(RegistryCall call)
    {
        var reference = call.Path.Reference;
        Digest? expected = reference.Contains(':', StringComparison.Ordinal) ? RegistryCall.ParseDigest(reference) : null;
        string[] more = [.. call.Request.Query["tag"].OfType<string>()];
        string[] tags = [.. (expected is null ? more.Prepend(reference) : more).Distinct()];
        if (tags.FirstOrDefault(tag => !Repositories.IsTag(tag)) is { } invalid)
            throw RegistryError.ManifestInvalid($"'{invalid}' is not a tag: use up to 128 letters, digits, '_', '.' and '-'");
        var manifest = await ReadAsync(call, expected?.Algorithm ?? Digest.Sha256);
        if (expected is not null && expected != manifest.Digest)
            throw RegistryError.DigestInvalid($"the manifest has the digest {manifest.Digest}, not {expected}");
        await call.Pushed.PutManifestAsync(call.Repository, manifest, tags, call.Aborted);
        if (manifest.Subject is { } subject) call.Response.Headers["OCI-Subject"] = subject.Digest.ToString();
        if (more.Length > 0) call.Response.Headers["OCI-Tag"] = more;
        call.Created("manifests", manifest.Digest);
    }

    public static async Task DeleteAsync(RegistryCall call)
    {
        var reference = call.Reference();
        var existed = Digest.TryParse(reference) is { } digest
            ? await call.Pushed.DeleteManifestAsync(call.Repository, digest, call.Aborted)
            : await call.Pushed.DeleteTagAsync(call.Repository, reference, call.Aborted);
        call.Response.StatusCode = existed ? StatusCodes.Status202Accepted : throw Unknown(call);
    }

    static async Task<Manifest> ReadAsync(RegistryCall call, string algorithm)
    {
        var body = await call.Request.BodyReader.ReadAtLeastAsync(Manifest.MaxBytes + 1, call.Aborted);
        var bytes = body.Buffer.Length > Manifest.MaxBytes ? null : body.Buffer.ToArray();
        call.Request.BodyReader.AdvanceTo(body.Buffer.End);
        if (bytes is null)
            throw RegistryError.ManifestInvalid(
                $"the manifest is larger than the limit of {Manifest.MaxBytes >> 20} MiB", StatusCodes.Status413PayloadTooLarge);
        try
        {
            var (manifest, declared) = (Manifest.Parse(bytes, algorithm), ContentTypes.Of(call.Request.ContentType));
            return declared != manifest.Descriptor.MediaType
                && declared is MediaTypes.OciManifest or MediaTypes.OciIndex or MediaTypes.DockerManifest or MediaTypes.DockerIndex
                ? throw new InvalidDataException($"the Content-Type is {declared}, but the manifest is {manifest.Descriptor.MediaType}")
                : manifest;
        }
        catch (InvalidDataException invalid)
        {
            throw RegistryError.ManifestInvalid(invalid.Message);
        }
    }

    static RegistryError Unknown(RegistryCall call) => RegistryError.ManifestUnknown(call.Repository, call.Path.Reference);
}
