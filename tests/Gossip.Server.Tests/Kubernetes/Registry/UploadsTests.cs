using Gossip.Images.Storage;
using Gossip.Registry;

namespace Gossip.Kubernetes.Tests.Registry;

public sealed class UploadsTests : IDisposable
{
    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("gossip-uploads-");
    readonly ManualTimers time = new();

    public void Dispose() => directory.Delete(recursive: true);

    [Fact]
    public async Task Abandoned_empty_uploads_make_room_and_busy_ones_are_limited()
    {
        using var uploads = new Uploads(time);
        var abandoned = uploads.Start("web", "ann", "sha256");
        uploads.Release(abandoned);

        for (var i = 0; i < Uploads.MaxPerUser; i++) uploads.Start("web", "ann", "sha256");

        await Assert.ThrowsAsync<RegistryError>(() => uploads.ResumeAsync(abandoned.Id, "web", "ann", default));
        Assert.Contains("ann has 256", Assert.Throws<RegistryError>(() => uploads.Start("web", "ann", "sha256")).Message);
        for (var i = Uploads.MaxPerUser; i < Uploads.MaxOpen; i++) uploads.Start("web", $"user{i}", "sha256");
        Assert.Contains("this node has", Assert.Throws<RegistryError>(() => uploads.Start("web", "bob", "sha256")).Message);
    }

    [Fact]
    public async Task An_idle_upload_expires_with_its_file_and_one_in_use_does_not()
    {
        using var uploads = new Uploads(time);
        var upload = uploads.Start("web", "ann", "sha256");
        upload.Writer = new BlobStore(directory.FullName).Create();
        uploads.Release(upload);
        await uploads.ResumeAsync(upload.Id, "web", "ann", default);

        time.FireLatest();
        Assert.Single(directory.GetFiles("*", SearchOption.AllDirectories));
        uploads.Release(upload);
        time.FireLatest();

        Assert.Empty(directory.GetFiles("*", SearchOption.AllDirectories));
        await Assert.ThrowsAsync<RegistryError>(() => uploads.ResumeAsync(upload.Id, "web", "ann", default));
    }

    sealed class ManualTimers : TimeProvider
    {
        public Action FireLatest { get; private set; } = null!;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            FireLatest = () => callback(state);
            return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
        }
    }
}
