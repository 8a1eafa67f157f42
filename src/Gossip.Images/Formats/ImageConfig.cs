using System.Collections.Immutable;
using System.Text.Json;
using Gossip.Core.Ports;
using static Gossip.Images.Formats.JsonFields;

namespace Gossip.Images.Formats;

/// <summary>An image's configuration, in OCI's or Docker's form.</summary>
/// <param name="DiffIds">The digest of each layer before compression, lowest first.</param>
sealed record ImageConfig(Platform Platform, ImmutableArray<Digest> DiffIds, ImageSettings Settings)
{
    /// <exception cref="InvalidDataException">Says what is wrong.</exception>
    public static ImageConfig Parse(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            using var document = JsonDocument.Parse(bytes);
            var root = document.RootElement;
            if (Optional(root, "rootfs") is not { } rootfs)
                throw new InvalidDataException("its configuration has no 'rootfs', so it is not a container image");
            return new ImageConfig(
                new Platform(Text(root, "os"), Text(root, "architecture"), Text(root, "variant")),
                [.. Texts(rootfs, "diff_ids").Select(Digest.Parse)], ReadSettings(Optional(root, "config")));
        }
        catch (Exception wrong) when (IsMalformed(wrong))
        {
            throw new InvalidDataException($"the image's configuration is malformed: {wrong.Message}", wrong);
        }
    }

    static ImageSettings ReadSettings(JsonElement? config)
    {
        // Go matches names without regard to case, and some builders rely on it.
        var fields = new Dictionary<string, JsonElement>(StringComparer.OrdinalIgnoreCase);
        if (config is { } given)
            foreach (var field in given.EnumerateObject().Where(field => field.Value.ValueKind != JsonValueKind.Null))
                fields[field.Name] = field.Value;
        return new ImageSettings(
            One("User"), Many("Entrypoint"), Many("Cmd"), Many("Env"), One("WorkingDir"), One("StopSignal"),
            fields.TryGetValue("Volumes", out var volumes) ? [.. volumes.EnumerateObject().Select(volume => volume.Name)] : [])
        {
            Ports = fields.GetValueOrDefault("ExposedPorts") is { ValueKind: JsonValueKind.Object } ports
                ? [.. ports.EnumerateObject().Select(port => port.Name)]
                : [],
            HealthCheck = ImageHealthCheck.Read(fields.GetValueOrDefault("Healthcheck")),
        };

        string One(string name) => fields.TryGetValue(name, out var value) ? value.GetString()! : "";

        // Docker also takes a single string for a command.
        ImmutableArray<string> Many(string name) => !fields.TryGetValue(name, out var value) ? []
            : value.ValueKind == JsonValueKind.String ? [value.GetString()!]
            : [.. value.EnumerateArray().Select(item => item.GetString() ?? "")];
    }
}
