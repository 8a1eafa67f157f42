using System.Text;
using Gossip.Core.Pods.Configuration;
using Gossip.Core.Ports;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Testing.Pods;

namespace Gossip;

/// <summary>A container or process in a <see cref="TestCluster"/>. No program runs: a script or the test says what it does.</summary>
public sealed class TestPod
{
    const int ExitOfKilled = 137;

    internal TestPod(TestHost host, PodLaunch launch, ContainerStart start, IEnumerable<VolumeFiles> volumes, ScriptedProgram program)
    {
        var container = launch.Template.Find(start.Container)!;
        var environment = start.Environment.ToDictionary(StringComparer.Ordinal);
        Host = host;
        Launch = launch;
        Program = program;
        Image = RuntimeNames.RunsImages(launch.Template.RuntimeClass) ? container.Image : null;
        Environment = environment;
        Command = [.. new[] { container.Command, container.Args }.Where(words => !words.IsDefault).SelectMany(words => words)
            .Select(word => Expansion.Expand(word, environment))];
        Files = (from mount in container.Mounts
                 from volume in volumes
                 from file in volume.Files
                 where volume.Volume == mount.Volume && file.Path == mount.SubPath
                 select (Path: PathOf(mount.Path), Text: Encoding.UTF8.GetString(file.Content.Span)))
            .ToDictionary(file => file.Path, file => file.Text, StringComparer.Ordinal);
    }

    /// <summary>The host that has won it.</summary>
    public TestHost Host { get; }

    /// <summary>The same as <see cref="PodInfo.PodName"/>.</summary>
    public string PodName => Launch.Name;

    /// <summary>The name of its kind; null if <c>AddPods</c> did not make it.</summary>
    public string? Kind => KindPod.KindOf(Launch.Template);

    /// <summary>What it was started with. Null for a pod of a warm pool, also after its claim.</summary>
    public string? Id => Launch.Template.Annotations[KindPod.IdAnnotation];

    /// <summary>Null for a process.</summary>
    public string? Image { get; }

    /// <summary>The program and its arguments, as the program would get them.</summary>
    public IReadOnlyList<string> Command { get; }

    /// <summary>Its variables, those of its free ports among them.</summary>
    public IReadOnlyDictionary<string, string> Environment { get; }

    /// <summary>The text of each <c>WithFile</c>, by its path.</summary>
    public IReadOnlyDictionary<string, string> Files { get; }

    /// <summary>The cluster's fake clock, for a script's delays.</summary>
    public TimeProvider Time => Program.Time;

    internal PodLaunch Launch { get; }
    internal ScriptedProgram Program { get; }

    /// <summary>Adds a line to its log.</summary>
    public void WriteLine(string line) => Program.Log.Add(line);

    /// <summary>Its program exits now. Nothing happens if it has ended.</summary>
    public void Exit(int code) => Program.End(code);

    /// <summary>It is killed at its memory limit now. Nothing happens if it has ended.</summary>
    public void RunOutOfMemory() => Program.End(ExitOfKilled, PodOutcome.OutOfMemory);

    /// <summary>Its id or name, and its host.</summary>
    public override string ToString() => $"{Id ?? PodName} on {Host}";

    static string PathOf(string mount) =>
        mount.StartsWith(InlineFiles.WorkingDirectory, StringComparison.Ordinal) ? mount[InlineFiles.WorkingDirectory.Length..] : mount;
}
