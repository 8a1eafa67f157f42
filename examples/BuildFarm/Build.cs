using System.Text.RegularExpressions;
using Gossip;

namespace BuildFarm;

/// <summary>A C# program in one file, which the farm compiles and runs.</summary>
/// <param name="IsUrgent">It starts before the builds that wait already.</param>
public sealed partial record Build(string Source, bool IsUrgent = false)
{
    public static readonly PodKind<Build> Kind = new("build");

    public static void Describe(Build build, PodBuilder pod) => pod
        .Process("dotnet", "run", "--file", "app.cs", "--property:PublishAot=false", "--artifacts-path", "out", "--disable-build-servers")
        .WithFile("app.cs", build.Source)
        .WithEnvironment("DOTNET_NOLOGO", "1")
        .Requests("build-slot", 1)
        .WithPriority(build.IsUrgent ? 10 : 0)
        .WithDeadline(TimeSpan.FromMinutes(10));

    /// <summary>The names in its <c>#:package</c> lines.</summary>
    public IEnumerable<string> Packages() => PackageLine().Matches(Source).Select(line => line.Groups[1].Value);

    [GeneratedRegex(@"^#:package +(\w[\w.-]*)", RegexOptions.Multiline)]
    private static partial Regex PackageLine();
}
