namespace Gossip;

/// <summary>Skips a test on a system that lacks what it needs, so that <c>dotnet test</c> also passes on macOS and Windows.</summary>
static class TestSystem
{
    public const string LoopbackRange = "loopback addresses besides 127.0.0.1";
    public const string ProcessPods = "process pods";
    public const string Links = "symbolic links, which take a privilege on Windows";

    public static void RequireLinux(string what) => Assert.SkipUnless(OperatingSystem.IsLinux(), $"needs Linux for {what}");

    public static void RequireUnix(string what) => Assert.SkipWhen(OperatingSystem.IsWindows(), $"needs Linux or macOS for {what}");
}
