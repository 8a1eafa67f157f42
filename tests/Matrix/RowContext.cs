using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Matrix;

/// <summary>What the code of a row uses of its host.</summary>
sealed class RowContext(string row, MatrixApp app)
{
    public string Name => row;

    public string Host => app.Name;

    public T Get<T>() where T : notnull => app.Services.GetRequiredService<T>();

    public Task PauseAsync(CancellationToken stop) => Task.Delay(TimeSpan.FromSeconds(app.Sizes.Interval), app.Time, stop);

    public void ThrowIfFaulty()
    {
        if (app.IsFaulty) throw new IOException("this host has no database");
    }

    public void Ran(object part) => app.Report($"ran {row} {part}");

    /// <summary>Something that can happen again only after a loss.</summary>
    public void Once(object what) => app.Report($"once {row} {what}");

    public void Accepted(string job) => app.Report($"accepted {row} {job}");

    public void Finished(string job) => app.Report($"finished {row} {job}");

    public void CallFailed(string why) => app.Report($"failed {row} {why.ReplaceLineEndings(" ").Replace(' ', '_')}");

    public void Waited(TimeSpan time) => app.Report($"waited {row} {time.TotalMilliseconds:F0}");

    public void Lost(string what) => app.Report($"lost {row} {what}");
}
