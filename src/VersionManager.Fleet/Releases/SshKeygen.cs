using System.ComponentModel;
using System.Diagnostics;
using VersionManager.Contracts.Releases;

namespace VersionManager.Fleet.Releases;

/// <summary>Runs OpenSSH's <c>ssh-keygen</c> on this machine.</summary>
internal static class SshKeygen
{
    private const string Program = "ssh-keygen";

    /// <summary>Runs <c>ssh-keygen -Y</c> with a manifest as its input.</summary>
    /// <exception cref="ReleaseException">The program cannot be started.</exception>
    public static (bool Succeeded, byte[] Output, string Error) Run(
        string[] arguments,
        byte[] manifest,
        CancellationToken cancellation,
        string signatureNamespace = ReleaseSignature.Namespace
    )
    {
        using Process process = Start(["-Y", .. arguments, "-n", signatureNamespace]);
        using CancellationTokenRegistration cancelled = cancellation.Register(process.Kill);
        using MemoryStream output = new();
        Task<string> error = process.StandardError.ReadToEndAsync(CancellationToken.None);
        try
        {
            process.StandardInput.BaseStream.Write(manifest);
            process.StandardInput.Close();
        }
        catch (IOException)
        {
            // It exited before it read everything, and says why.
        }
        process.StandardOutput.BaseStream.CopyTo(output);
        process.WaitForExit();
        cancellation.ThrowIfCancellationRequested();
        return (process.ExitCode == 0, output.ToArray(), error.GetAwaiter().GetResult());
    }

    /// <summary>Creates an Ed25519 key pair without a passphrase.</summary>
    /// <exception cref="IOException">It was not created.</exception>
    public static void Generate(string path)
    {
        using Process process = Start(["-q", "-t", "ed25519", "-N", "", "-f", path]);
        process.StandardInput.Close();
        string error = process.StandardError.ReadToEnd();
        process.WaitForExit();
        if (process.ExitCode != 0)
            throw new IOException($"{Program} did not create '{path}'. {error.Trim()}");
    }

    private static Process Start(string[] arguments)
    {
        ProcessStartInfo start = new(Program, arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            // A passphrase prompt must fail, because nobody may be at the terminal.
            Environment =
            {
                ["SSH_ASKPASS_REQUIRE"] = "force",
                ["SSH_ASKPASS"] = "/bin/false",
                ["LC_ALL"] = "C",
            },
        };
        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception error)
        {
            throw new ReleaseException(
                ReleaseErrorKind.SigningToolMissing,
                Program,
                $"'{Program}', which makes signatures, cannot be started ({error.Message}). "
                    + "Install OpenSSH's client, which Linux, macOS and Windows have as a package or feature.",
                error
            );
        }
    }
}
