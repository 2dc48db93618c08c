using System.IO.Enumeration;
using VersionManager.Contracts.Control;
using VersionManager.Kernel.Files;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Folders;

/// <summary>Finds the files at a data path that are not the imported server's, such as a second instance's. They must keep their
/// paths when the folder is renamed.</summary>
/// <param name="kind">The server's recipe.</param>
/// <param name="configurations">For each of its releases, the lines of the configuration files.</param>
internal sealed class ForeignFiles(ServerKind kind, IEnumerable<IEnumerable<string>> configurations)
{
    private static readonly string[] OfRedis =
    [
        .. "temp-* users.acl* control cutover* previous* imported*".Split(' '),
        .. "carried-settings* declared-users* import-refused* replication-role* sentinel-state.conf* cluster-isolated*".Split(
            ' '
        ),
        .. "cluster-nodes-flushed* transient-snapshot* server.log *.new".Split(' '),
    ];

    private static readonly string[] OfEtcd =
    [
        .. "member data imported initialized active control members restored bootstrap-cluster auth-changes join".Split(' '),
        .. "previous trash incoming* replaced-* seed* snapshot.db etcd.log *.new .supplied .member-id".Split(' '),
    ];

    private static readonly string[] OfMysql =
    [
        .. "ibdata* ib_* ibtmp* undo* aria_log* *.ibd *.ibu *.cnf.backup auto.cnf mysqld-auto.cnf *.pem *.pid *.err".Split(' '),
        .. "*.index *.idx *.state *.info *_info *.flag *.sock *.sock.lock vmproxy-*".Split(' '),
    ];

    // Options choose these names, and logrotate extends them. They are the server's if they belong to the folder's owner.
    private static readonly string[] TextLogs = ["*.log", "*.log.*", "*.log-*"];

    private static readonly string[] OfSchema =
    [
        .. "*.opt *.frm *.ibd *.isl *.sdi *.par *.cfg *.cfp #sql* *.TRG *.TRN *.TRG~ *.TRN~ *.frm~".Split(' '),
        .. "*.MYD *.MYI *.MAD *.MAI *.MRG *.CSV *.CSM *.ARZ *.ARM".Split(' '),
    ];

    private readonly ILookup<string, string>[] _releases = [.. configurations.Select(Parse)];

    /// <summary>Their paths, relative to a data folder.</summary>
    public string[] In(string folder) =>
        kind switch
        {
            ServerKind.Redis => InRedis(folder),
            ServerKind.Etcd => [.. Names(folder).Where(name => !Matches(OfEtcd, name))],
            ServerKind.Mysql => [.. Names(folder).SelectMany(name => InMysql(folder, name))],
            // A service's copy lacks what its account cannot read.
            ServerKind.Service => [.. Names(folder).Where(name => IsClosedToOwner(folder, name))],
            _ => [],
        };

    /// <summary>Moves them to another folder on the same file system. A file that is there already stays as it is.</summary>
    public void Move(string source, string target)
    {
        foreach (string file in In(source))
        {
            (string parent, string name) = (Path.GetDirectoryName(file)!, Path.GetFileName(file));
            using FolderHandle from = FolderHandle.Find($"{source}/{parent}") ?? throw new IOException($"{source} has changed.");
            using FolderHandle to = FolderHandle.Create($"{target}/{parent}");
            if (to.IsNew && FileStatus.Read(from.PathOf("."), followsLink: false) is { } model)
            {
                FileOwner.TryGive(to.PathOf("."), model.User, model.Group);
                File.SetUnixFileMode(to.PathOf("."), model.Mode);
            }
            if (FileStatus.Read(to.PathOf(name), followsLink: false) is not null)
                continue;
            FileSystemCalls.Rename(from.PathOf(name), to.PathOf(name));
            FolderSync.Flush(to.PathOf(""));
        }
    }

    private static ILookup<string, string> Parse(IEnumerable<string> lines) =>
        lines
            .Select(line => line.Split([' ', '\t'], 2, StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
            .Where(words => words.Length == 2)
            .ToLookup(words => words[0], words => Path.GetFileName(words[1].Trim('"', '\'')), StringComparer.OrdinalIgnoreCase);

    private static bool Matches(IEnumerable<string> patterns, string name) =>
        patterns.Any(pattern => FileSystemName.MatchesSimpleExpression(pattern, name, ignoreCase: false));

    private static string[] Names(string path)
    {
        using FolderHandle? folder = FolderHandle.Find(path);
        return folder is null
            ? []
            : [.. Directory.GetFileSystemEntries(folder.PathOf("")).Select(entry => Path.GetFileName(entry))];
    }

    private static bool HasOwnerOfFolder(string folder, string name) =>
        FileStatus.Read($"{folder}/{name}", followsLink: false)?.User == FileStatus.Read(folder, followsLink: false)?.User;

    private static bool IsClosedToOwner(string folder, string name) =>
        FileStatus.Read($"{folder}/{name}", followsLink: false) is { } entry
        && !HasOwnerOfFolder(folder, name)
        && !entry.Mode.HasFlag(UnixFileMode.OtherRead);

    private static IEnumerable<string> InMysql(string folder, string name)
    {
        if (Matches(["#*", ".vmproxy*"], name))
            return [];
        if (FileStatus.Read($"{folder}/{name}", followsLink: false) is not { IsFolder: true })
        {
            if (Matches(TextLogs, name) && HasOwnerOfFolder(folder, name))
                return [];
            bool isLog = Path.GetExtension(name) is { Length: 7 } number && number[1..].All(char.IsAsciiDigit);
            return isLog || Matches(OfMysql, name) ? [] : [name];
        }
        // A schema of MySQL can be an empty folder. INTO OUTFILE writes to that of the session's schema.
        string[] entries = Names($"{folder}/{name}");
        bool isSchema = entries is []
            ? name is not ("lost+found" or ['.', ..])
            : !entries.Contains("ibdata1") && entries.Any(entry => Matches(["db.opt", "*.frm", "*.ibd", "*.sdi"], entry));
        return isSchema ? from entry in entries where !Matches(OfSchema, entry) select $"{name}/{entry}" : [name];
    }

    private string[] InRedis(string folder)
    {
        string[] logs = [.. Named("appendfilename", "appendonly.aof").SelectMany(name => new[] { name, name + ".*" }), "temp-*"];
        string[] logFolders = Named("appenddirname", "appendonlydir");
        string[] own =
        [
            .. OfRedis,
            .. logs,
            .. logFolders,
            .. Named("dbfilename", "dump.rdb"),
            .. Named("cluster-config-file", "nodes.conf").Select(name => name + "*"),
            .. Named("aclfile", "users.acl"),
        ];
        // Instances can share the folder of their append-only files.
        return
        [
            .. Names(folder).Where(name => !Matches(own, name)),
            .. from parent in logFolders
            from name in Names($"{folder}/{parent}")
            where !Matches(logs, name)
            select $"{parent}/{name}",
        ];
    }

    private string[] Named(string directive, string usual) =>
        [.. _releases.SelectMany(release => release[directive].DefaultIfEmpty(usual)).Except(["", ".", ".."])];
}
