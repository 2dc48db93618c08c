using System.Net;
using VersionManager.Contracts;
using VersionManager.Contracts.Releases;
using VersionManager.ProxyService.State;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Releases;

/// <summary>
/// Fetches a release from a node that has it (paper, section 4.3, steps 1 and 2): files equal to local ones are hard-linked, the
/// others are fetched, and the whole tree is verified before it becomes a release of this node.
/// </summary>
internal sealed class ReleaseSync(
    DataFolder folder,
    ReleaseStore store,
    ReleaseAdmission admission,
    IReleaseFetcher fetcher,
    ILogger<ReleaseSync> log
)
{
    /// <summary>Step 1: fetches the manifest and makes a tree of the local files. Files from an interrupted run are
    /// kept.</summary>
    /// <exception cref="SourceException">The source did not deliver the manifest.</exception>
    /// <exception cref="RefusalException">The release may not come to this node.</exception>
    public async Task<SyncPlan> CopyAsync(ReleaseKey key, IPAddress source, FetchTerms terms, CancellationToken cancellation)
    {
        string staging = key.Below(folder.Incoming);
        try
        {
            (ReleaseManifest manifest, SignedManifest signed) = await FetchManifestAsync(
                key,
                source,
                staging,
                terms,
                cancellation
            );
            string tree = Path.Combine(staging, "tree");
            await KeepWhatIsGoodAsync(tree, manifest, cancellation);
            TreeFolders.Create(tree, manifest);
            var shared = new SharedContent(store.All.Values.Where(r => r.Manifest.Application == key.Application));
            long copied = 0;
            var missing = new List<ReleaseFile>();
            foreach (ReleaseFile file in manifest.Files)
            {
                string target = Path.Combine(tree, file.Path);
                if (File.Exists(target))
                    continue;
                if (shared.TryPlace(file, target))
                    copied += file.Size;
                else
                    missing.Add(file);
            }
            long room = DiskRoom.Unpacked(manifest) + missing.Sum(file => file.Size) - new PartialFiles(staging).Bytes;
            if (DiskRoom.FindFault(folder, key, room) is { } fault)
            {
                Abandon(key);
                throw fault;
            }
            return new SyncPlan(key, source, staging, manifest, signed, missing, copied);
        }
        catch (IOException e) when (DiskErrors.IsDiskFull(e))
        {
            throw Abandon(key, e);
        }
    }

    /// <summary>The same plan with another source, which must have the same release; files from the first source are
    /// kept.</summary>
    /// <inheritdoc cref="CopyAsync"/>
    public async Task<SyncPlan> TurnAsync(SyncPlan plan, IPAddress source, FetchTerms terms, CancellationToken cancellation)
    {
        (_, SignedManifest signed) = await FetchManifestAsync(plan.Key, source, plan.Staging, terms, cancellation);
        return plan.Signed.HasManifestOf(signed)
            ? plan with
            {
                Source = source,
                Signed = signed,
            }
            : await CopyAsync(plan.Key, source, terms, cancellation);
    }

    /// <summary>Step 2: fetches the missing files, verifies the whole tree, and makes it a release of this node.</summary>
    /// <exception cref="SourceException">The source did not deliver the files; those that came are kept.</exception>
    /// <exception cref="RefusalException">The source's files differ from the manifest.</exception>
    public async Task FetchAsync(SyncPlan plan, FetchTerms terms, CancellationToken cancellation)
    {
        var partial = new PartialFiles(plan.Staging);
        try
        {
            IReadOnlyList<ReleaseFile> missing = plan
                .Missing.Where(file => !File.Exists(Path.Combine(plan.Tree, file.Path)))
                .ToArray();
            missing = await FetchFilesAsync(plan, partial, missing, terms, cancellation);
            IReadOnlyList<TreeFault> faults = await TreeVerifier.FindFaultsAsync(plan.Tree, plan.Manifest, cancellation);
            if (faults.Count > 0)
            {
                // A linked local file may be damaged while the source's is good: fetch such files once more.
                ReleaseLog.Refetch(log, plan.Key.ToString(), faults.Count, faults[0].ToString());
                partial.Forget(missing);
                await KeepWhatIsGoodAsync(plan.Tree, plan.Manifest, cancellation);
                TreeFolders.Create(plan.Tree, plan.Manifest);
                missing = plan.Manifest.Files.Where(file => !File.Exists(Path.Combine(plan.Tree, file.Path))).ToArray();
                missing = await FetchFilesAsync(plan, partial, missing, terms, cancellation);
                faults = await TreeVerifier.FindFaultsAsync(plan.Tree, plan.Manifest, cancellation);
            }
            if (faults.Count > 0)
            {
                // Another source may have a good file: this one's bytes must not be in its way.
                partial.Forget(missing);
                HashSet<string> missed = [.. missing.Select(file => file.Path)];
                throw admission.Tampered(
                    plan.Key,
                    plan.Source,
                    [.. faults.Select(fault => missed.Contains(fault.Path) ? Missed(fault) : fault)]
                );
            }
            admission.Check(plan.Manifest);
            partial.Delete();
            Release release = store.Adopt(plan.Staging, plan.Manifest);
            ReleaseLog.Committed(log, plan.Key.ToString(), release.Bytes, plan.Manifest.Files.Count);
        }
        catch (IOException e) when (DiskErrors.IsDiskFull(e))
        {
            throw Abandon(plan.Key, e);
        }
    }

    /// <summary>Deletes the files fetched by an upgrade that has ended for good.</summary>
    public void Abandon(ReleaseKey key)
    {
        string staging = key.Below(folder.Incoming);
        if (Directory.Exists(staging))
            Directory.Delete(staging, recursive: true);
    }

    private RefusalException Abandon(ReleaseKey key, IOException full)
    {
        Abandon(key);
        return RefusalException.DiskFull(folder.Root, full);
    }

    private async Task<(ReleaseManifest Manifest, SignedManifest Signed)> FetchManifestAsync(
        ReleaseKey key,
        IPAddress source,
        string staging,
        FetchTerms terms,
        CancellationToken cancellation
    )
    {
        // A folder of its own, since rsync gets all of it; an empty one, since the signature may come from another source.
        string arrived = Path.Combine(staging, "manifest");
        if (Directory.Exists(arrived))
            Directory.Delete(arrived, recursive: true);
        Directory.CreateDirectory(arrived);
        await fetcher.FetchAsync(
            new FetchRequest(
                source,
                key,
                [WellKnown.ManifestName, ReleaseSignature.FileName],
                arrived,
                Basis: null,
                Resumes: false,
                FetchBounds.OfOne(ReleaseManifestReader.MaximalLength),
                terms
            )
            {
                // A release may have no signature.
                MayLack = true,
            },
            cancellation
        );
        if (!File.Exists(Path.Combine(arrived, WellKnown.ManifestName)))
            throw new SourceException(SourceFault.WithoutRelease, $"Node {source} sent no {WellKnown.ManifestName} of {key}.");
        var signed = SignedManifest.Read(arrived);
        ReleaseManifest manifest = await admission.AdmitAsync(signed, key, source, cancellation);
        signed.Write(staging);
        return (manifest, signed);
    }

    /// <summary>Fetches files and moves the correct ones into the tree; returns the others.</summary>
    private async Task<IReadOnlyList<ReleaseFile>> FetchFilesAsync(
        SyncPlan plan,
        PartialFiles partial,
        IReadOnlyList<ReleaseFile> missing,
        FetchTerms terms,
        CancellationToken cancellation
    )
    {
        partial.Create();
        missing = await partial.CollectAsync(missing, cancellation);
        if (missing.Count == 0)
            return [];
        foreach (IGrouping<string?, ReleaseFile> files in ByBasis(plan.Key, missing))
        {
            await fetcher.FetchAsync(
                new FetchRequest(
                    plan.Source,
                    plan.Key,
                    [.. files.Select(file => "tree/" + file.Path)],
                    partial.Folder,
                    Basis: files.Key,
                    Resumes: true,
                    FetchBounds.Of([.. files]),
                    terms
                ),
                cancellation
            );
        }
        return await partial.CollectAsync(missing, cancellation);
    }

    /// <summary>Groups files by the release folder that rsync compares them with: none where it would follow a link.</summary>
    private ILookup<string?, ReleaseFile> ByBasis(ReleaseKey key, IReadOnlyList<ReleaseFile> files)
    {
        Release? basis = store.Newest(key.Application, key.Version);
        TreeIndex? index = basis is null ? null : new TreeIndex(basis.Manifest);
        return files.ToLookup(file => index?.CrossesLink(file.Path) == true ? null : basis?.Folder);
    }

    private static TreeFault Missed(TreeFault missing) =>
        missing with
        {
            Message = "did not arrive as the manifest describes it",
        };

    private static async Task KeepWhatIsGoodAsync(string tree, ReleaseManifest manifest, CancellationToken cancellation)
    {
        foreach (TreeFault fault in await TreeVerifier.FindFaultsAsync(tree, manifest, cancellation))
        {
            if (fault.IsMissing)
                continue;
            string path = Path.Combine(tree, fault.Path);
            if (new DirectoryInfo(path) is { LinkTarget: null, Exists: true })
                Directory.Delete(path, recursive: true);
            else
                File.Delete(path);
        }
    }
}
