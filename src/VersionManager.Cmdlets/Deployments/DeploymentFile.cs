using System.Collections.Specialized;
using System.Management.Automation;
using System.Management.Automation.Language;
using VersionManager.Contracts;
using VersionManager.Contracts.Releases;
using VersionManager.Fleet;

namespace VersionManager.Cmdlets;

/// <summary>The syntax of a deployment file. Values are read from PowerShell's syntax tree, so nothing is executed, errors have a
/// line, and 1.10 stays 1.10.</summary>
internal sealed class DeploymentFile
{
    public const string DefaultName = "deploy.psd1";

    public static readonly string[] Keys =
    [
        "Application",
        "Nodes",
        "Install",
        "Release",
        "Settings",
        "Secrets",
        "Gateway",
        "Folders",
        "WorkerHost",
        "Rollout",
    ];

    private readonly PathIntrinsics _paths;
    private readonly Dictionary<string, Ast> _sections = new(StringComparer.OrdinalIgnoreCase);

    /// <exception cref="ReleaseException">The file is unreadable, is not a table, or has an unknown key.</exception>
    public DeploymentFile(string path, PathIntrinsics paths)
    {
        (FullName, _paths) = (path, paths);
        foreach ((string key, Ast value) in Entries(Parse(), "The file"))
        {
            if (!Keys.Contains(key, StringComparer.OrdinalIgnoreCase))
                throw Error(value, $"'{key}' is not a top-level key. {NearestName.Hint(key, Keys)}");
            _sections[key] = value;
        }
    }

    public string FullName { get; }

    public string Folder => Path.GetDirectoryName(FullName)!;

    /// <summary>The value of a top-level key; null if it is absent.</summary>
    public Ast? this[string key] => _sections.GetValueOrDefault(key);

    /// <summary>The path itself if it names a .psd1 file, or the folder's deployment file, or null.</summary>
    public static string? Find(string path) =>
        Directory.Exists(path) ? In(path, DefaultName).Where(file => !IsForeign(file, path)).Max(StringComparer.Ordinal)
        : path.EndsWith(".psd1", StringComparison.OrdinalIgnoreCase) ? path
        : null;

    /// <summary>This file, and those beside it for other environments.</summary>
    public IEnumerable<DeploymentFile> WithSiblings() =>
        In(Folder, DefaultName)
            .Concat(In(Folder, "deploy.*.psd1"))
            .Except([FullName])
            .Select(path => new DeploymentFile(path, _paths))
            .Prepend(this);

    /// <summary>The full form of a path that is relative to the file.</summary>
    public string Resolve(string path) =>
        _paths.GetUnresolvedProviderPathFromPSPath(path is "~" or ['~', '/' or '\\', ..] ? path : Path.Combine(Folder, path));

    /// <summary>The entries of a table; none if it is absent.</summary>
    public IEnumerable<(string Key, Ast Value)> Entries(Ast? table, string name) =>
        table switch
        {
            null => [],
            HashtableAst entries => entries.KeyValuePairs.Select(pair => (Text(pair.Item1, "A key"), Expression(pair.Item2))),
            _ => throw Error(table, $"{name} must be a table: @{{ Key = 'value' }}."),
        };

    public string Text(Ast value, string name) =>
        Value(value, asText: true) as string ?? throw Error(value, $"{name} must be one string.");

    /// <summary>A string, number, Boolean, array or ordered table.</summary>
    /// <param name="value">Its syntax.</param>
    /// <param name="asText">Whether numbers are returned as they are written.</param>
    /// <param name="textEntry">The key of a table for which that holds in any case.</param>
    public object Value(Ast value, bool asText, string? textEntry = null)
    {
        switch (value)
        {
            case StringConstantExpressionAst text:
                return text.Value.Contains('\uFFFD')
                    ? throw Error(value, "Invalid Unicode. Save the file as UTF-8.")
                    : text.Value;
            case ConstantExpressionAst number:
                return asText || number.Value is not (int or long or double) ? number.Extent.Text : number.Value;
            case VariableExpressionAst variable when bool.TryParse(variable.VariablePath.UserPath, out bool flag):
                return asText ? throw Error(value, $"Text is expected here, not {value.Extent.Text}. Write it in quotes.") : flag;
            case ArrayLiteralAst list:
                return list.Elements.Select(item => Value(Expression(item), asText)).ToArray();
            case ArrayExpressionAst { SubExpression.Traps: null } lines:
                return lines
                    .SubExpression.Statements.Select(line => Value(Expression(line), asText))
                    .SelectMany(item => item as object[] ?? [item])
                    .ToArray();
            case HashtableAst:
                var table = new OrderedDictionary();
                foreach ((string key, Ast entry) in Entries(value, "It"))
                    table[key] = Value(entry, asText || key == textEntry);
                return table;
            default:
                throw Error(
                    value,
                    "The file is data, without variables or commands. "
                        + "Write text in single quotes, a number, $true, $false, a list or a table."
                );
        }
    }

    public ReleaseException Error(Ast? at, string message) => ErrorAt(at?.Extent, message);

    // A finished release may contain another tool's file of this name.
    private static bool IsForeign(string file, string folder)
    {
        if (!File.Exists(Path.Combine(folder, Contracts.WellKnown.ManifestName)))
            return false;
        try
        {
            ScriptBlockAst script = Parser.ParseInput(TextFile.ReadText(file), out _, out ParseError[] errors);
            int? known = (script.Find(part => part is HashtableAst, false) as HashtableAst)?.KeyValuePairs.Count(pair =>
                Keys.Contains(pair.Item1.Extent.Text.Trim('\'', '"'), StringComparer.OrdinalIgnoreCase)
            );
            return errors is [] && known is null or < 2;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // Parse reports it.
            return false;
        }
    }

    private static string[] In(string folder, string pattern) =>
        Directory.GetFiles(folder, pattern, new EnumerationOptions { MatchCasing = MatchCasing.CaseInsensitive });

    private static Ast Expression(Ast part) =>
        part switch
        {
            PipelineAst { PipelineElements: [CommandExpressionAst { Redirections: [] } only] } => Expression(only.Expression),
            ParenExpressionAst parentheses => Expression(parentheses.Pipeline),
            _ => part,
        };

    private ReleaseException ErrorAt(IScriptExtent? at, string message) =>
        new(
            ReleaseErrorKind.InvalidDeploymentFile,
            FullName,
            $"{FullName}{(at is null ? "" : $", line {at.StartLineNumber}")}: {message}"
        );

    private Ast Parse()
    {
        try
        {
            ScriptBlockAst script = Parser.ParseInput(TextFile.ReadText(FullName), out _, out ParseError[] errors);
            if (errors is [var first, ..])
                throw ErrorAt(first.Extent, first.Message);
            return
                script
                    is { ParamBlock: null, UsingStatements: [], EndBlock: { Unnamed: true, Traps: null, Statements: [var only] } }
                ? Expression(only)
                : throw Error(null, "The file must hold one table, @{ ... }, and nothing else.");
        }
        catch (FileLimitException error)
        {
            throw new ReleaseException(ReleaseErrorKind.InvalidDeploymentFile, FullName, error.Message, error);
        }
        catch (Exception error) when (error is FileNotFoundException or DirectoryNotFoundException)
        {
            throw Error(null, "There is no such file. Create it with New-AppDeployment.");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw Error(null, error.Message);
        }
    }
}
