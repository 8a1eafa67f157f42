using System.IO.Compression;
using System.Text;
using System.Text.Json.Nodes;

namespace Gossip.Packages.Tests;

/// <summary>The programs for win-x64: a host app that prints what it does, and the CLI on the same runtime.</summary>
static class WindowsApp
{
    public const string Name = "WindowsApp";

    const string Source = """
        using System.Collections.Concurrent;
        using Gossip;

        var builder = Host.CreateApplicationBuilder(args);
        var replicas = new ConcurrentDictionary<Guid, int>();
        long token = -1;
        builder.Services.AddGossip(builder.Configuration.GetSection("Gossip"), options =>
        {
            options.Keyring = Keyring.Parse(builder.Configuration["GOSSIP_KEY"]!);
            options.AddWorkload("mailer", copies: 3, async (context, stop) =>
            {
                replicas[context.RunId] = context.Ordinal;
                try { await Task.Delay(Timeout.Infinite, stop); }
                finally { replicas.TryRemove(context.RunId, out _); }
            });
            options.AddSingleton("leader", async (context, stop) =>
            {
                Volatile.Write(ref token, context.FencingToken);
                try { await Task.Delay(Timeout.Infinite, stop); }
                finally { Volatile.Write(ref token, -1); }
            });
            options.AddSchedule("report", TimeSpan.FromSeconds(2), (tick, stop) => Console.Out.WriteLineAsync("app: tick"));
            options.AddQueue<int, int>("square", (item, context, stop) => Task.FromResult(item * item));
        });
        using var host = builder.Build();
        await host.StartAsync();
        await await Task.WhenAny(ReportAsync(), UseAsync());

        async Task UseAsync()
        {
            await host.Services.GetRequiredService<IGossip>().JoinedAsync();
            await using (await host.Services.GetRequiredService<IGossipLocks>().AcquireAsync("invoice")) Console.WriteLine("app: locked");

            var queues = host.Services.GetRequiredService<IGossipQueues>();
            var jobs = await Task.WhenAll(Enumerable.Range(1, 20).Select(item => queues.EnqueueAsync<int, int>("square", item)));
            Console.WriteLine($"app: sum {(await Task.WhenAll(jobs.Select(job => job.ResultAsync()))).Sum()}");
            await Task.Delay(Timeout.Infinite);
        }

        async Task ReportAsync()
        {
            for (var last = ""; ; await Task.Delay(100))
            {
                var members = (await host.Services.GetRequiredService<IGossip>().LookAsync()).Members;
                var alive = members.Count(member => member.Health == MemberHealth.Alive);
                var state = $"app: state alive={alive} token={Volatile.Read(ref token)} replicas={string.Concat(replicas.Values.Order())}";
                if (state != last) Console.WriteLine(last = state);
            }
        }
        """;

    /// <returns>The directory of the app. It is a web app, so that it brings the ASP.NET runtime, which the CLI needs.</returns>
    public static async Task<string> PublishAsync(Workshop workshop) =>
        await workshop.PublishAsync(await workshop.NewAppAsync("web", Name, Source), "win-x64");

    /// <summary>Puts the tool package's assemblies beside the published app's runtime, so that nothing is compiled again.</summary>
    /// <returns>The path of gossip.exe.</returns>
    public static string AssembleCli(Workshop workshop, string published)
    {
        var cli = Directory.CreateDirectory(Path.Combine(workshop.Root, "windows-cli")).FullName;
        foreach (var file in Directory.EnumerateFiles(published, "*.dll")) File.Copy(file, Path.Combine(cli, Path.GetFileName(file)));
        // Without a deps.json, the runtime uses every assembly in the directory. The app has brought SQLite for this system.
        using var package = ZipFile.OpenRead(Path.Combine(workshop.Feed, $"Gossip.Cli.{workshop.Version}.nupkg"));
        foreach (var entry in package.Entries.Where(entry => Path.GetExtension(entry.Name) == ".dll" && entry.Name != "e_sqlite3.dll"))
        {
            entry.ExtractToFile(Path.Combine(cli, entry.Name), overwrite: true);
        }

        // The tool's own settings, as those of a self-contained app.
        const string Settings = "gossip.runtimeconfig.json";
        using var original = package.Entries.Single(entry => entry.Name == Settings).Open();
        var settings = JsonNode.Parse(original)!;
        var options = settings["runtimeOptions"]!.AsObject();
        options["includedFrameworks"] = options["frameworks"]!.DeepClone();
        options.Remove("frameworks");
        File.WriteAllText(Path.Combine(cli, Settings), settings.ToJsonString());

        // An app's executable is a generic launcher, into which the SDK writes the name of the assembly.
        var launcher = File.ReadAllBytes(Path.Combine(published, $"{Name}.exe"));
        "gossip.dll\0"u8.CopyTo(launcher.AsSpan(launcher.AsSpan().IndexOf(Encoding.UTF8.GetBytes($"{Name}.dll\0"))));
        var executable = Path.Combine(cli, "gossip.exe");
        File.WriteAllBytes(executable, launcher);
        return executable;
    }
}
