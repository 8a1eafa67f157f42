using System.IO.Pipelines;
using Gossip.Volumes.Peers;
using Gossip.Volumes.Storage;

namespace Gossip.Volumes.Tests.Storage;

public sealed class VolumeSyncTests : IDisposable
{
    const int Chunk = ChunkHasher.ChunkBytes;

    readonly Shell shell;
    readonly VolumeSender sender;

    public VolumeSyncTests()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "needs Linux");
        shell = new Shell();
        var (requests, responses) = (new Pipe(), new Pipe());
        sender = new VolumeSender(shell["from"], new VolumeChannel(responses.Reader.AsStream(), requests.Writer.AsStream()));
        _ = ReceiveAsync(new VolumeChannel(requests.Reader.AsStream(), responses.Writer.AsStream()));
    }

    public void Dispose()
    {
        sender.Dispose();
        shell.Dispose();
    }

    [Fact]
    public async Task Each_pass_makes_the_directory_equal_whatever_changed()
    {
        string[] changes =
        [
            """
            mkdir -p d/e locked; echo a >a; echo b >d/b; ln a d/same; ln -s /etc d/out; ln -s nowhere broken; mkfifo pipe; : >empty
            echo x >"$(printf 'not\377utf8')"; echo r >locked/r; chmod 400 locked/r; chmod 500 locked; chmod 2750 d; seq 40000 >long
            [ "$(id -u)" != 0 ] || chown -h 70:71 d/b d/out d/e
            """,
            "touch -r d/b time; echo c >d/b; touch -r time d/b; echo more >>a; chmod 600 locked/r; echo s >locked/r",
            "truncate -s 70000 long",
            "rm a; echo other >a; rm -r d/e; echo file >d/e; rm empty; mkdir empty; ln -sfn /usr d/out; truncate -s 200000 long",
            "rm a; ln d/b a; ln d/b z; mv d/same first; chmod 700 locked; rm -rf locked pipe",
            "rm a; cp -p z a; echo last >z",
        ];
        shell.Run("mkdir from");
        foreach (var change in changes)
        {
            shell.Run($"cd from; {change}");
            await PassAsync();
            Assert.Equal(shell.Describe("from"), shell.Describe("to"));
        }
        Assert.Equal(0, await PassAsync());
    }

    [Fact]
    public async Task A_later_pass_sends_only_the_chunks_that_differ_and_holes_stay_holes()
    {
        using var image = File.OpenHandle(shell["from"], FileMode.Create, FileAccess.ReadWrite, FileShare.ReadWrite);
        RandomAccess.SetLength(image, 600 * Chunk);
        foreach (var chunk in (int[])[0, 7, 300, 599]) RandomAccess.Write(image, [1], (long)chunk * Chunk + 5);
        Assert.Equal(4 * Chunk, await PassAsync());

        RandomAccess.Write(image, [0], 7 * Chunk + 5);
        RandomAccess.Write(image, [2], 300 * Chunk);
        RandomAccess.Write(image, [3], 600 * Chunk);

        Assert.Equal(Chunk + 1, await PassAsync());
        shell.Run("cmp from to");
        Assert.InRange(FileTrees.AllocatedBytes(shell["to"], default), 1, 8 * Chunk);
    }

    [Fact]
    public async Task What_is_written_during_a_pass_arrives_with_the_next()
    {
        shell.Run("mkdir from; cd from; seq 100000 >a; seq 9 >b; mkdir c; seq 9 >c/d");
        var isFirst = true;
        await sender.PassAsync(_ =>
        {
            if (isFirst) shell.Run("cd from; seq 5 30000 >a; rm -r b c; ln -s / c");
            isFirst = false;
        }, default);
        shell.Run("seq 100000 >from/a");

        await PassAsync();

        Assert.Equal(shell.Describe("from"), shell.Describe("to"));
    }

    [Fact]
    public async Task The_sender_gets_the_error_of_a_receiver_that_stops_reading()
    {
        shell.Run("mkdir from; echo 1 >from/a");
        await PassAsync();
        shell.Run("rm to/a; mkdir to/a; seq 300000 >from/a");

        Assert.Equal("'a': it is not a file", (await Assert.ThrowsAsync<VolumeException>(PassAsync)).Message);
    }

    Task<long> PassAsync() => sender.PassAsync(_ => { }, default);

    async Task ReceiveAsync(VolumeChannel channel)
    {
        try
        {
            await VolumeReceiver.RunAsync(channel, shell["to"], null, default);
        }
        catch (IOException error)
        {
            await channel.FailAsync(error.Message, default);
        }
    }
}
