using System.Reflection;

namespace Gossip.Core.Membership;

/// <summary>The version of Gossip that a node runs, such as <c>0.2.0</c>.</summary>
static class Releases
{
    /// <summary>Room for <c>10.20.30-preview.40</c>. The release travels with every member record.</summary>
    public const int MaxLength = 24;

    /// <summary>The only release that does not report itself.</summary>
    public const string First = "0.1.0";

    /// <summary>This build, without build metadata.</summary>
    public static string Current { get; } =
        typeof(Releases).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion.Split('+')[0];

    public static bool IsReported(string release) => release != "";

    public static string Of(Member member) => IsReported(member.Release) ? member.Release : First;

    /// <summary>Whether the text can be part of a semantic version. Clients parse the node's <c>kubeletVersion</c> as one.</summary>
    public static bool IsValid(string release) =>
        release.Split('.').All(part => part.Length > 0 && part.All(letter => char.IsAsciiLetterOrDigit(letter) || letter == '-'));

    /// <summary>Compares the numbers and ignores a pre-release suffix. False if either is unknown.</summary>
    public static bool IsNewer(string release, string than) =>
        Version.TryParse(release.Split('-')[0], out var one) && Version.TryParse(than.Split('-')[0], out var other) && one > other;
}
