using System.Reflection;

namespace Gossip.Core.Upgrades;

/// <summary>The version of Gossip that a node runs, such as <c>0.2.0</c>.</summary>
static class Releases
{
    /// <summary>Room for <c>10.20.30-preview.40</c>. The release travels with every member record.</summary>
    public const int MaxLength = 24;

    /// <summary>Stands for the release of a message that names none. That was the rule in 0.1.0, so it is older than any other.</summary>
    public const string Unreported = "0.1.0";

    /// <summary>This build, without build metadata.</summary>
    public static string Current { get; } =
        typeof(Releases).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion.Split('+')[0];

    /// <summary>Whether the text can be part of a semantic version. Clients parse the node's <c>kubeletVersion</c> as one.</summary>
    public static bool IsValid(string release) =>
        release.Split('.').All(part => part.Length > 0 && part.All(letter => char.IsAsciiLetterOrDigit(letter) || letter == '-'));

    /// <summary>Compares the numbers and ignores a pre-release suffix. False if either is unknown.</summary>
    public static bool IsNewer(string release, string than) => NumbersOf(than) is { } other && NumbersOf(release) > other;

    /// <inheritdoc cref="IsNewer"/>
    public static bool IsAtLeast(string release, string min) => NumbersOf(min) is { } other && NumbersOf(release) >= other;

    static Version? NumbersOf(string release) => Version.TryParse(release.Split('-')[0], out var numbers) ? numbers : null;
}
