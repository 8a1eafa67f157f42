using System.Collections.Immutable;

namespace Gossip.Core.Templates;

/// <summary>The runtimes that this build knows by name. A node advertises those it has.</summary>
static class RuntimeNames
{
    /// <summary>Pods with images and no runtime class: any container engine, or the OCI runtime.</summary>
    public const string Containers = "containers";
    public const string Docker = "docker";
    public const string Podman = "podman";
    public const string Oci = "oci";
    public const string Process = "process";
    public const string InProcess = "in-process";

    public static readonly ImmutableArray<string> All = [Containers, Docker, Podman, Oci, Process, InProcess];

    /// <summary>Whether pods of this class run from images.</summary>
    public static bool RunsImages(string runtime) => runtime is Containers or Docker or Podman or Oci;
}
