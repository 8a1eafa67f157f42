using System.Runtime.InteropServices;
using Gossip.Core.Tables;

namespace Gossip.Node;

/// <summary>The labels by which Kubernetes manifests choose an operating system and a processor.</summary>
static class PlatformLabels
{
    static string Os => OperatingSystem.IsWindows() ? "windows" : OperatingSystem.IsMacOS() ? "darwin"
        : OperatingSystem.IsFreeBSD() ? "freebsd" : "linux";

    static string Arch => RuntimeInformation.OSArchitecture switch
    {
        Architecture.X64 => "amd64",
        Architecture.X86 => "386",
        Architecture.Armv6 => "arm",
        Architecture.LoongArch64 => "loong64",
        var other => other.ToString().ToLowerInvariant(),
    };

    public static Labels All => Labels.Of((NodeBook.ArchLabel, Arch), (NodeBook.OsLabel, Os));
}
