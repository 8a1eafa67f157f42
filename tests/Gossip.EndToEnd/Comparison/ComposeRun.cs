using Gossip.EndToEnd.Machines;

namespace Gossip.EndToEnd.Comparison;

/// <summary>One project under one runner. It remembers each service's process, to tell whether a step replaced it.</summary>
sealed class ComposeRun(ComposeProject project, ComposeRunner runner)
{
    /// <summary>Prints when process 1 was created. Fails while that is still the runtime, which is about to become the command.</summary>
    const string Started = "grep -qv ^runc /proc/1/comm; cut -d' ' -f22 /proc/1/stat";

    Dictionary<string, string> before = [], now = [];

    IEnumerable<(string Name, string[] Enter, string Script)> Hosts()
    {
        if (project.Client is not null) yield return ("client", runner.Link.EnterOutside, project.Client);
        if (project.Machine is not null) yield return ("machine", runner.Link.Machines[0].Enter, project.Machine);
    }

    public async Task UpAsync(int version)
    {
        before = now;
        if (await project.WriteAsync(runner.DirectoryOf(project), version) is { } image) await runner.LoadAsync(image, project.ImageName);
        await runner.UpAsync(project);
    }

    /// <summary>Makes the first service exit with an error, and waits until it runs again.</summary>
    public Task FailAsync()
    {
        before = now;
        var service = project.Look.Keys.First();
        return UntilAsync($"{service} runs again", async () => await runner.ExecAsync(
            project, service, $"if [ $({Started}) = {before[service]} ]; then kill -USR1 1; else echo new; fi") == "new\n");
    }

    public async Task DownAsync()
    {
        await runner.DownAsync(project);
        foreach (var (name, enter, script) in Hosts())
            await UntilAsync($"the {name} reaches nothing", async () =>
                (await Command.RunAsync(enter[0], [.. enter[1..], .. Shell(script)])).ExitCode != 0);
    }

    /// <returns>What the scripts print, each line after the name of the place where it ran.</returns>
    /// <exception cref="CommandFailed">It is not final yet.</exception>
    public async Task<List<string>> LookAsync()
    {
        List<string> lines = [];
        void Add(string place, IEnumerable<string> printed) => lines.AddRange(printed.Select(line => $"{place}: {line}"));
        Dictionary<string, string> seen = [];
        foreach (var (service, script) in project.Look)
        {
            var printed = Lines(await runner.ExecAsync(project, service, $"{Started}\n{script}"));
            seen[service] = printed[0];
            Add(service, [$"new process={seen[service] != before.GetValueOrDefault(service)}", .. printed[1..]]);
        }
        foreach (var (name, enter, script) in Hosts()) Add(name, Lines(await Command.OkAsync(enter[0], [.. enter[1..], .. Shell(script)])));
        now = seen;
        return lines;
    }

    /// <summary>Each try starts several processes, so trying without a pause would starve the other projects.</summary>
    public static Task UntilAsync(string what, Func<Task<bool>> holds)
    {
        var tries = 0;
        return LocalCluster.UntilAsync(what, async () =>
        {
            await Task.Delay(TimeSpan.FromMilliseconds(Math.Min(250 * tries++, 2_000)));
            return await holds();
        });
    }

    static string[] Shell(string script) =>
        ["env", "-i", "PATH=/usr/bin:/bin", "timeout", "10", "sh", "-ec", $"udp() {{\n{BoxImage.Udp}\n}}\n{script}"];

    static string[] Lines(string text) => text.Split('\n', StringSplitOptions.RemoveEmptyEntries);
}
