using System.Text.Json.Nodes;
using Gossip.Runtimes.Devices;
using Gossip.Runtimes.Volumes;

namespace Gossip.Runtimes.Oci.Containers;

/// <summary>The machine's device nodes, which a privileged container gets in a <c>/dev</c> of its own.</summary>
static class MachineDevices
{
    /// <summary>The container has its own of these.</summary>
    static readonly string[] Own = ["/dev/console", "/dev/mqueue", "/dev/ptmx", "/dev/pts", "/dev/shm"];

    /// <summary>As <c>linux.devices</c> of the OCI runtime specification.</summary>
    public static JsonArray List()
    {
        using var directory = OpenFile.At("/dev");
        return new JsonArray([.. Below(directory, "/dev")]);
    }

    /// <summary>Gives a container that is not privileged one device, or all of a directory.</summary>
    /// <param name="linux">That part of its <c>config.json</c>.</param>
    public static void Add(HostDevice device, JsonNode linux)
    {
        using var file = OpenFile.At(device.Source);
        var nodes = (linux["devices"] ??= new JsonArray()).AsArray();
        foreach (var node in file.Type == FileType.Directory ? Below(file, device.Target) : [Describe(file, device.Target)])
        {
            nodes.RemoveAll(old => JsonNode.DeepEquals(old!["path"], node["path"]));
            nodes.Add(node);
            linux["resources"]!["devices"]!.AsArray().Add((JsonNode)new JsonObject
            {
                ["allow"] = true,
                ["type"] = node["type"]!.DeepClone(),
                ["major"] = node["major"]!.DeepClone(),
                ["minor"] = node["minor"]!.DeepClone(),
                ["access"] = device.Access,
            });
        }
    }

    static IEnumerable<JsonNode> Below(OpenFile directory, string parent)
    {
        foreach (var (name, file) in directory.Entries())
        {
            var path = $"{parent}/{name}";
            if (Own.Contains(path)) continue;
            if (file.Type == FileType.Directory)
                foreach (var device in Below(file, path)) yield return device;
            if (file.Type is FileType.CharacterDevice or FileType.BlockDevice) yield return Describe(file, path);
        }
    }

    static JsonObject Describe(OpenFile device, string path) => new()
    {
        ["path"] = path,
        ["type"] = device.Type == FileType.BlockDevice ? "b" : "c",
        ["major"] = device.Device.Major,
        ["minor"] = device.Device.Minor,
        ["fileMode"] = (int)device.Mode,
        ["uid"] = device.User,
        ["gid"] = device.Group,
    };
}
