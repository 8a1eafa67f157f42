using System.ComponentModel;
using System.Diagnostics;

namespace Gossip.Runtimes.Tests;

public sealed class InstalledProgramsTests : IDisposable
{
    readonly string directory = Directory.CreateTempSubdirectory("gossip-programs-").FullName;

    public InstalledProgramsTests() => TestSystem.RequireLinux("needs a shell and file modes");

    public void Dispose() => Directory.Delete(directory, recursive: true);

    [Fact]
    public void The_path_comes_before_the_directories_of_the_system()
    {
        Assert.EndsWith("/bin/sh", InstalledPrograms.Find("sh", directory));
        Assert.EndsWith("/bin/sh", InstalledPrograms.Find("sh", path: null));

        Assert.Equal(Install(directory, "sh"), InstalledPrograms.Find("sh", directory));
    }

    [Fact]
    public void A_relative_entry_is_ignored()
    {
        Install(directory, "made-up");

        Assert.Null(InstalledPrograms.Find("made-up", Path.GetRelativePath(Environment.CurrentDirectory, directory)));
    }

    [Fact]
    public void What_cannot_be_executed_does_not_hide_a_program()
    {
        File.WriteAllText($"{directory}/sh", "");
        File.CreateSymbolicLink($"{directory}/cat", "gone");
        Directory.CreateDirectory($"{directory}/rm");

        Assert.All(["sh", "cat", "rm"], name => Assert.EndsWith($"/bin/{name}", InstalledPrograms.Find(name, directory)));
    }

    [Fact]
    public async Task A_bare_name_is_started_by_the_same_search()
    {
        var result = await ProgramRunner.RunAsync(new ProcessStartInfo("true"), TestTimeout.Hang);
        var absent = await Assert.ThrowsAsync<Win32Exception>(() => ProgramRunner.RunAsync(new("made-up"), TestTimeout.Hang));

        Assert.Equal(InstalledPrograms.Find("true"), result.Program);
        Assert.Equal("made-up is not installed, or not on the PATH", absent.Message);
    }

    [Theory]
    [InlineData(".:/usr/bin", ".:/usr/bin", "/usr/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/sbin:/bin")]
    [InlineData("", "", "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin")]
    [InlineData("/usr/bin", "/its/own", "/its/own")]
    public void A_helper_gets_the_search_path_unless_it_has_its_own(string inherited, string given, string expected)
    {
        var start = new ProcessStartInfo("true") { Environment = { ["PATH"] = given } };

        Assert.Equal(expected, InstalledPrograms.WithSearchPath(start, inherited).Environment["PATH"]);
    }

    [Fact]
    public async Task A_helper_searches_where_the_node_does() =>
        Assert.Equal(InstalledPrograms.SearchPath, (await ProgramRunner.RunAsync(new("printenv", "PATH"), TestTimeout.Hang)).Output.Trim());

    static string Install(string directory, string name) => File.CreateSymbolicLink($"{directory}/{name}", "/bin/true").FullName;
}
