using Gossip.Adapters.Tests.Outbox;
using Gossip.Node.Tests.Platforms;
using Xunit.MicrosoftTestingPlatform;
using Xunit.Runner.InProc.SystemConsole;

namespace Gossip.Library.Tests;

static class Program
{
    public static async Task<int> Main(string[] args)
    {
        if (args is [nameof(CrashingHost), var database, var directory, var step])
            return await CrashingHost.RunAsync(database, directory, Enum.Parse<CrashAt>(step));
        if (args is [nameof(PlatformHost), .. var settings]) return await PlatformHost.RunAsync(settings);
        TestThreads.Reserve();
        return args.Contains("--server")
            ? await TestPlatformTestFramework.RunAsync(args, SelfRegisteredExtensions.AddSelfRegisteredExtensions)
            : await ConsoleRunner.Run(args);
    }
}
