using System.Text.Json.Nodes;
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

    static IEnumerable<JsonNode> Below(OpenFile directory, string parent)
    {
        foreach (var (name, file) in directory.Entries())
        {
            var path = $"{parent}/{name}";
            if (Own.Contains(path)) continue;
            if (file.Type == FileType.Directory)
                foreach (var device in Below(file, path)) yield return device;
            if (file.Type is not (FileType.CharacterDevice or FileType.BlockDevice)) continue;
            yield return new JsonObject
            {
                ["path"] = path,
                ["type"] = file.Type == FileType.BlockDevice ? "b" : "c",
                ["major"] = file.Device.Major,
                ["minor"] = file.Device.Minor,
                ["fileMode"] = (int)file.Mode,
                ["uid"] = file.User,
                ["gid"] = file.Group,
            };
        }
    }
}
