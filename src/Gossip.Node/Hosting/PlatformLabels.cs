using System.Runtime.InteropServices;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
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

    /// <summary>A node whose own labels fill its card still starts, without these.</summary>
    public static NodeCard AddTo(NodeCard card, Action<NodeNote> note)
    {
        var platform = Labels.Of((NodeBook.ArchLabel, Arch), (NodeBook.OsLabel, Os));
        var labelled = card with { Labels = platform.With(card.Labels) };
        if (HostedWorkloads.Fit(labelled) is not null) return labelled;
        note(new NodeNote(NoteLevel.Warning, "LabelsOmitted", card.Name,
            $"its metadata has no room for the standard labels. Add them with: kubectl label node {card.Name} {string.Join(
                ' ', platform.Select(label => $"{label.Key}={label.Value}"))}"));
        return card;
    }
}
