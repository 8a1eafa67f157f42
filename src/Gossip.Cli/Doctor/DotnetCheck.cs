using System.Runtime.InteropServices;

namespace Gossip.Cli.Doctor;

/// <summary>Which .NET runs this program, and what updates it.</summary>
static class DotnetCheck
{
    public static Finding Run()
    {
        var isEmbedded = Path.TrimEndingDirectorySeparator(RuntimeEnvironment.GetRuntimeDirectory())
            == Path.TrimEndingDirectorySeparator(AppContext.BaseDirectory);
        return Finding.Ok("dotnet", isEmbedded
            ? $".NET {Environment.Version} is inside this executable, so only an upgrade of Gossip patches it"
            : $".NET {Environment.Version} is installed on this machine, and is patched with it");
    }
}
