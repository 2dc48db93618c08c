using System.Diagnostics;
using VersionManager.Fleet.Distributions;

namespace VersionManager.Fleet.Tests.Distributions;

/// <summary>Runs copy.sh as root, on a folder that the account <c>daemon</c> owns.</summary>
public sealed class CopyScriptTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("vm-copy-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void CopyFolder_Links_LeadOnlyToWhatTheAccountCanRead()
    {
        string copied = Run(
            """
            mkdir server closed; echo secret >closed/key; chmod 700 closed
            echo secret >private; chmod 600 private; echo public >public
            ln -s "$PWD/private" "$PWD/public" "$PWD/closed" server
            echo own >server/own; chmod 4600 server/own; chown -hR daemon server
            copy_folder "$PWD/server" daemon
            find "$root$PWD/server" -type f ! -perm /7000 -exec cat {} + | sort
            """
        );

        Assert.Equal("own\npublic\n", copied);
    }

    [Fact]
    public void CopyLibraries_PathOutOfTheTree_WritesNothing()
    {
        string copied = Run(
            """
            mkdir -p "$root/usr/bin" fakes; cp /bin/true "$root/usr/bin"; echo library >lib.so
            printf '#!/bin/sh\n/usr/bin/ldd "$@"; echo " x => /usr/lib/../..%s/lib.so (0x1)"\n' "$PWD" >fakes/ldd
            chmod 755 fakes/ldd; PATH=$PWD/fakes:$PATH
            copy_libraries ./usr/bin
            find "$work" -name 'lib*.so*' -printf '%f\n'
            """
        );

        Assert.Equal("libc.so.6\n", copied);
    }

    private string Run(string commands)
    {
        using var script = new StreamReader(typeof(NodeScripts).Assembly.GetManifestResourceStream("copy.sh")!);
        string setup = "umask 022; chmod 755 .; work=$PWD/work root=$PWD/work/root; mkdir -p $root; chmod 700 $work";
        using Process shell = Process.Start(
            new ProcessStartInfo("sh", ["-ec", $"{setup}\n{script.ReadToEnd()}{commands}"])
            {
                WorkingDirectory = _folder,
                RedirectStandardOutput = true,
            }
        )!;
        string output = shell.StandardOutput.ReadToEnd();
        shell.WaitForExit();
        Assert.Equal(0, shell.ExitCode);
        return output;
    }
}
