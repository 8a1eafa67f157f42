using Gossip.Images.Layers;
using Gossip.Tests.Images;

namespace Gossip.Images.Tests.Layers;

public sealed class LayerStoreTests : IDisposable
{
    readonly TestStore store = new();

    public LayerStoreTests() => TestSystem.RequireLinux("unpacking images");

    public void Dispose() => store.Dispose();

    [Fact]
    public async Task No_entry_escapes_its_layer()
    {
        var outside = Directory.CreateDirectory(Path.Combine(store.Scratch, "outside")).FullName;
        await File.WriteAllTextAsync(Path.Combine(outside, "victim"), "intact");
        var before = Outside();
        var links = new TarBuilder().Symlink("absolute", outside).Symlink("relative", "../../../outside")
            .Symlink("chain", "relative/../outside").Symlink("file", $"{outside}/victim").Symlink("directory", outside);
        var attack = (TarBuilder tar) => tar.File("../../../outside/a").File($"{outside}/b").File("absolute/c").File("relative/d")
            .File("chain/e").File("absolute/.wh.victim").File("relative/.wh..wh..opq")
            .File("file", "overwritten").Directory("directory", "777");

        string[] layers = [await store.UnpackAsync(links, attack(new TarBuilder())), await store.UnpackAsync(attack(links))];

        Assert.Equal(before, Outside());
        Assert.All(layers, layer => Assert.Equal("a\nd\ne\nb\nc\n", TestStore.Shell("ls outside; ls \".$1\"", layer, outside)));
        foreach (var target in (string[])["../../../outside/victim", $"{outside}/victim", "absolute/victim", "relative/victim"])
            await RejectedAsync("not a file of the image", links, new TarBuilder().HardLink("stolen", target));

        string Outside() => TestStore.Shell("stat -c '%n %a %h %s %y %z' . *", outside);
    }

    [Fact, SystemTest]
    public void Random_links_and_names_stay_in_their_layer()
    {
        var random = new Random(3);
        var outside = Directory.CreateDirectory(Path.Combine(store.Scratch, "outside")).FullName;
        string[] parts = ["a", "b", "a", "b", "..", ".", "outside", ".wh.a"];
        var deep = string.Join('/', Enumerable.Repeat("d", 30)); // so that even an escape would stay in the test's directory
        TestStore.RequireLinux();
        for (var round = 0; round < 150; round++)
        {
            var tar = new TarBuilder();
            for (var count = 0; count < 6; count++)
                _ = random.Next(6) switch
                {
                    0 => tar.File(Name()),
                    1 => tar.Directory(Name()),
                    2 => tar.HardLink(Name(), Name()),
                    3 => tar.Symlink(Name(), random.Next(2) == 0 ? outside : "../../outside"),
                    _ => tar.Symlink(Name(), parts[random.Next(parts.Length)]),
                };
            var layer = Directory.CreateDirectory(Path.Combine(store.Scratch, deep, $"{round}", "layer"));
            using var target = OpenDirectory.At(layer.FullName);
            using var writer = new LayerWriter(target, [], new UnpackBudget(store.Options, 0, 0, default), new(layer.FullName));
            Assert.True(Record.Exception(() => writer.Write(new TarReader(new MemoryStream(tar.ToArray()))))
                is null or InvalidDataException or IOException);
            Assert.Single(layer.Parent!.GetFileSystemInfos());
            Assert.Equal(round + 1, layer.Parent.Parent!.GetFileSystemInfos().Length);
        }
        Assert.Empty(Directory.GetFileSystemEntries(outside));

        string Name() => string.Join('/', random.GetItems(parts, random.Next(1, 4)));
    }

    [Fact]
    public async Task Entries_that_cannot_be_applied_are_named()
    {
        await RejectedAsync("symbolic links (at 'a/x')", new TarBuilder().Symlink("a", "b").Symlink("b", "a").File("a/x"));
        await RejectedAsync("'a' is not a directory", new TarBuilder().File("a").File("a/x"));
        await RejectedAsync("root must be a directory", new TarBuilder().Symlink("a/..", "b"));
        await RejectedAsync("whiteout without a name", new TarBuilder().File("a/.wh..."));
        await RejectedAsync("not a file of the image", new TarBuilder().Directory("a").HardLink("b", "a"));
        await RejectedAsync("path is longer", new TarBuilder().File(string.Concat(Enumerable.Repeat("a/", 3000))));
    }

    [Fact, SystemTest]
    public async Task The_deepest_tree_is_unpacked_and_deleted()
    {
        var path = string.Concat(Enumerable.Repeat("a/", 2030));
        await store.UnpackAsync(new TarBuilder().File($"{path}file"), new TarBuilder().HardLink("link", $"{path}file"));

        Assert.All(store.Layers.All(), layer => Assert.True(store.Layers.TryDelete(layer, () => false)));

        Assert.Empty(store.LayerDirectories);
    }

    [Fact]
    public async Task The_limits_count_all_layers_of_an_image()
    {
        (store.Options.MaxFiles, store.Options.MaxUnpackedBytes) = (4, 100_000);
        var lower = new TarBuilder().File("a/b", new byte[60_000]);

        await RejectedAsync("limit of 100,000 bytes", lower, new TarBuilder().File("c", new byte[60_000]));
        await RejectedAsync("limit of 4 files", lower, new TarBuilder().File("c/d/e"));

        Assert.Single(store.LayerDirectories);
        var many = BuiltImage.Of([.. Enumerable.Repeat(BuiltLayer.Of(lower), 501)]);
        Assert.Contains("limit is 500", (await Assert.ThrowsAsync<InvalidDataException>(() => store.UnpackAsync(many))).Message);
    }

    [Fact]
    public async Task Holes_are_free_but_each_extent_counts_as_a_block()
    {
        store.Options.MaxUnpackedBytes = 20_000;

        var layer = await store.UnpackAsync(
            new TarBuilder().Pax(("GNU.sparse.map", "0,1"), ("GNU.sparse.size", "5000000000")).File("a", "x"));

        Assert.Equal(5_000_000_000, new FileInfo(Path.Combine(layer, "a")).Length);
        await RejectedAsync("limit of 20,000 bytes", SampleArchives.Sparse(new TarBuilder(), "1.0"));
    }

    [Fact]
    public async Task A_layer_with_another_diff_id_is_not_kept()
    {
        var (secret, other) = (BuiltLayer.Of(new TarBuilder().File("secret")), BuiltLayer.Of(new TarBuilder().File("other")));
        await store.UnpackAsync(BuiltImage.Of(secret));

        var lying = BuiltImage.Of(other with { DiffId = secret.DiffId });
        var error = await Assert.ThrowsAsync<InvalidDataException>(() => store.UnpackAsync(lying));

        Assert.Contains("does not match its diff ID", error.Message);
        Assert.Single(store.LayerDirectories);
    }

    [Fact]
    public async Task A_blob_that_rotted_is_discarded()
    {
        var layer = BuiltLayer.Random(5000);
        await BuiltImage.Of(layer).StoreAsync(store.Blobs);
        await File.WriteAllBytesAsync(store.Blobs.List().First(blob => blob.Digest == layer.Descriptor.Digest).File.FullName,
            [.. layer.Blob[..2000], (byte)~layer.Blob[2000], .. layer.Blob[2001..]]);

        await Assert.ThrowsAsync<IOException>(() => store.UnpackAsync(BuiltImage.Of(layer)));

        Assert.Single(await store.UnpackAsync(BuiltImage.Of(layer)));
    }

    [Fact]
    public async Task Images_share_their_lower_layers_and_find_them_after_a_restart()
    {
        var (common, top) = (BuiltLayer.Random(100, 1), BuiltLayer.Random(100, 2));
        BuiltImage[] images = [BuiltImage.Of(common, top), BuiltImage.Of(common, BuiltLayer.Random(100, 3)), BuiltImage.Of(top)];

        var names = await Task.WhenAll(images.Concat(images).Select(image => Task.Run(() => store.UnpackAsync(image))));
        store.Restart();

        Assert.Equal(4, store.LayerDirectories.Length);
        Assert.Equal(names[0][0], names[1][0]);
        Assert.Equal<string>(names[0], store.Layers.Find(images[0].Manifest.Layers, images[0].DiffIds)!.Value);
        Assert.Null(store.Layers.Find([top.Descriptor, common.Descriptor], [top.DiffId, common.DiffId]));
    }

    [Fact]
    public async Task What_a_crash_left_is_not_used_and_is_removed()
    {
        var image = BuiltImage.Of(BuiltLayer.Of(new TarBuilder().File("caf\xE9/\xFF")));
        await store.UnpackAsync(image);
        var record = Assert.Single(Directory.GetFiles(Path.Combine(store.Root, "unpacked")));
        File.Move(record, record + ".new");

        store.Restart();
        store.Layers.RemoveLeftovers();

        Assert.Null(store.Layers.Find(image.Manifest.Layers, image.DiffIds));
        Assert.Empty(store.LayerDirectories.Concat(Directory.GetFiles(Path.GetDirectoryName(record)!)));
    }

    [Fact, SystemTest]
    public async Task A_full_disk_at_any_step_leaves_nothing_and_the_next_attempt_works()
    {
        using var small = new TestStore(megabytes: 1);
        var image = BuiltImage.Of(BuiltLayer.Random(20_000, 1), BuiltLayer.Random(20_000, 2));
        var (filler, failures) = (Path.Combine(small.Root, "filler"), new HashSet<int>());
        for (var free = 0; free < 40; free++)
        {
            TestStore.Shell("rm -rf ./*; head -c $1 /dev/zero > filler", small.Root, $"{(256 - free) * 4096}");
            small.Restart();
            if (await Record.ExceptionAsync(() => small.UnpackAsync(image)) is not { } error) break;

            Assert.Contains("No space left", Assert.IsType<IOException>(error).Message);
            Assert.Equal(small.Layers.All().Count, small.LayerDirectories.Length);
            Assert.Empty(Directory.GetFiles(Path.Combine(small.Root, "incoming")));
            failures.Add(small.Blobs.List().Count() + small.Layers.All().Count);
            File.Delete(filler);
            var top = Path.Combine(small.Layers.Directory, (await small.UnpackAsync(image))[1]);
            Assert.Equal(20_000, new FileInfo(Path.Combine(top, "random-2")).Length);
        }
        Assert.Equal([0, 1, 2, 3, 4, 5], failures);
    }

    [Fact, SystemTest]
    public async Task A_layer_stops_before_it_fills_the_disk()
    {
        using var small = new TestStore(megabytes: 400);
        TestStore.Shell("fallocate -l 390M filler", small.Root);

        var error = await Assert.ThrowsAsync<IOException>(() => small.UnpackAsync(new TarBuilder().File("zeros", new byte[9 << 20])));

        Assert.Contains("no space left on the data directory's disk", error.Message);
        Assert.Empty(small.LayerDirectories);
    }

    /// <summary>A copy of a disk's image, taken while it is mounted, is what a power cut leaves.</summary>
    [Fact, SystemTest]
    public async Task A_layer_that_is_in_use_survives_a_power_cut()
    {
        TestStore.RequireRoot();
        TestStore.Shell("truncate -s 32M disk; mkfs.ext4 -q disk", store.Scratch);
        store.Mount(store.Root, "-o", "loop", Path.Combine(store.Scratch, "disk"));
        var tar = new TarBuilder();
        for (var i = 0; i < 50; i++) tar.File($"d/{i}", "content");
        var image = BuiltImage.Of(BuiltLayer.Of(tar));
        var name = (await store.UnpackAsync(image))[0];

        using var rebooted = new TestStore();
        TestStore.Shell("cp disk \"$1\"", store.Scratch, rebooted.Scratch);
        rebooted.Mount(rebooted.Root, "-o", "loop", Path.Combine(rebooted.Scratch, "disk"));
        rebooted.Restart();

        Assert.Equal<string>([name], rebooted.Layers.Find(image.Manifest.Layers, image.DiffIds)!.Value);
        Assert.Equal(50 * 7, TestStore.Shell("cat d/*", Path.Combine(rebooted.Layers.Directory, name)).Length);
        Assert.All(image.Blobs.Keys, blob => Assert.NotNull(rebooted.Blobs.Read(blob)));
    }

    async Task RejectedAsync(string error, params TarBuilder[] layers)
    {
        TestStore.RequireLinux();
        Assert.Contains(error, (await Assert.ThrowsAsync<InvalidDataException>(() => store.UnpackAsync(layers))).Message);
    }
}
