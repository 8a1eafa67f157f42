using System.Text.Json.Nodes;
using Gossip.Runtimes.Processes.Isolation;

namespace Gossip.Runtimes.Oci.Containers;

/// <summary>Puts an init before a container's command, where Docker puts its own.</summary>
static class InitProcess
{
    public const string Missing = "the container runs without an init, because this node has none: install the package tini";

    const string Path = "/sbin/docker-init";

    /// <summary>These are linked statically, so they run in any image.</summary>
    static readonly string[] Programs = ["tini-static", "docker-init", "catatonit"];

    /// <returns>False if the machine has none.</returns>
    public static bool TryAdd(JsonObject config)
    {
        if (Programs.Select(InstalledPrograms.Find).FirstOrDefault(path => path is not null) is not { } program) return false;
        config["mounts"]!.AsArray().Add((JsonNode)ContainerConfig.Mount(program, Path, "bind", "bind,ro,rprivate"));
        var command = config["process"]!["args"]!.AsArray();
        command.Insert(0, (JsonNode)Path);
        command.Insert(1, (JsonNode)"--");
        return true;
    }
}
