using System.Collections;
using System.Globalization;
using System.Management.Automation;
using System.Management.Automation.Language;
using System.Reflection;
using System.Security;
using VersionManager.Contracts.Releases;
using VersionManager.Fleet;

namespace VersionManager.Cmdlets;

/// <summary>A section of a deployment file whose keys are a cmdlet's parameters. Their own attributes convert and validate the
/// values, so a new parameter needs no change here.</summary>
internal sealed class ParameterSection
{
    // PowerShell has no public way to validate an argument without running the command.
    private static readonly MethodInfo Validate = typeof(ValidateArgumentsAttribute).GetMethod(
        "Validate",
        BindingFlags.Instance | BindingFlags.NonPublic
    )!;

    private readonly DeploymentFile _file;
    private readonly PSCmdlet _caller;
    private readonly string _name;
    private readonly string[] _reserved;
    private readonly PropertyInfo[] _parameters;
    private readonly Dictionary<PropertyInfo, object> _values = [];

    /// <summary>Reads a section, which may be absent.</summary>
    /// <param name="file">The file.</param>
    /// <param name="caller">The running cmdlet.</param>
    /// <param name="name">The section's key.</param>
    /// <param name="command">The class of the cmdlet.</param>
    /// <param name="reserved">Parameters that the file cannot set.</param>
    /// <param name="shorthand">The parameter that gets the section's value if that is not a table.</param>
    public ParameterSection(
        DeploymentFile file,
        PSCmdlet caller,
        string name,
        Type command,
        string[] reserved,
        string? shorthand = null
    )
    {
        (_file, _caller, _name, _reserved) = (file, caller, name, [.. reserved, "Force"]);
        _parameters = [.. command.GetProperties().Where(property => property.IsDefined(typeof(ParameterAttribute)))];
        IEnumerable<(string, Ast)> entries =
            shorthand is not null && file[name] is { } only and not HashtableAst
                ? [(shorthand, only)]
                : file.Entries(file[name], name);
        foreach ((string key, Ast value) in entries)
        {
            PropertyInfo parameter = Find(key, value);
            if (!_values.TryAdd(parameter, Bind(parameter, Read(parameter, value), value, file.Resolve)))
                throw file.Error(value, $"{name}.{parameter.Name} is given twice.");
        }
    }

    public bool IsPresent => _file[_name] is not null;

    /// <summary>The full paths of the operator's files that it names, including overridden ones.</summary>
    public List<string> LocalFiles { get; } = [];

    public object? this[string parameter] => _values.FirstOrDefault(pair => pair.Key.Name == parameter).Value;

    public Dictionary<string, object> ToArguments() => _values.ToDictionary(pair => pair.Key.Name, pair => pair.Value);

    public ReleaseException Error(string message) => _file.Error(_file[_name], message);

    /// <summary>Replaces values with those from the command line, whose paths are relative to the current location.</summary>
    public void Override(IDictionary values)
    {
        foreach (object key in values.Keys)
        {
            PropertyInfo parameter = Find($"{key}", null);
            object value = values[key] ?? throw _file.Error(null, $"The override of {_name}.{key} is null.");
            value = Bind(parameter, value, null, FromShell);

            // Replacing the file's exclusions would ship .env and .git.
            _values[parameter] = (parameter.Name, this[parameter.Name], value) is ("Exclude", string[] first, string[] more)
                ? first.Concat(more).ToArray()
                : value;
        }
    }

    /// <summary>Sets the running cmdlet's parameters that the command line does not, and returns their names.</summary>
    public string[] ApplyDefaults(params string[] except)
    {
        List<string> applied = [];
        foreach ((PropertyInfo parameter, object value) in _values)
        {
            if (except.Contains(parameter.Name) || !_caller.MyInvocation.BoundParameters.TryAdd(parameter.Name, value))
                continue;
            parameter.SetValue(_caller, value);
            applied.Add(parameter.Name);
        }
        return [.. applied];
    }

    /// <summary>An instance of the section's cmdlet that only holds the arguments, from which it can make its request.</summary>
    /// <param name="arguments">The values that were set, including those from $PSDefaultParameterValues.</param>
    /// <param name="preferShell">Whether $PSDefaultParameterValues overrides the file.</param>
    public T ToCommand<T>(out Dictionary<string, object> arguments, bool preferShell = false)
        where T : VmCmdlet, new()
    {
        var command = new T();
        arguments = ToArguments();
        foreach (PropertyInfo parameter in _parameters)
        {
            try
            {
                if (
                    (preferShell || !arguments.ContainsKey(parameter.Name))
                    && ShellDefaults.Find(_caller, parameter) is { } preset
                )
                    arguments[parameter.Name] = Bind(parameter, preset, null, FromShell);
            }
            catch (ReleaseException error)
            {
                _caller.WriteWarning($"A value of $PSDefaultParameterValues is ignored. {error.Message}");
            }
            if (arguments.TryGetValue(parameter.Name, out object? value))
                parameter.SetValue(command, value);
        }
        return command;
    }

    private string FromShell(string path) => _caller.SessionState.Path.GetUnresolvedProviderPathFromPSPath(path);

    private PropertyInfo Find(string key, Ast? at)
    {
        PropertyInfo? found = _parameters.FirstOrDefault(parameter =>
            (parameter.GetCustomAttribute<AliasAttribute>()?.AliasNames ?? [])
                .Append(parameter.Name)
                .Contains(key, StringComparer.OrdinalIgnoreCase)
        );
        if (found is not null)
            return Restriction(found) is { } reason ? throw _file.Error(at, $"{_name}.{found.Name} {reason}") : found;
        if (DeploymentFile.Keys.Contains(key, StringComparer.OrdinalIgnoreCase))
            throw _file.Error(at, $"'{key}' is not a key of {_name}. It belongs at the top level of the file.");
        string[] keys =
        [
            .. _parameters.Where(each => Restriction(each) is null).Select(each => each.Name).Order(StringComparer.Ordinal),
        ];
        throw _file.Error(at, $"'{key}' is not a key of {_name}. {NearestName.Hint(key, keys)}");
    }

    private string? Restriction(PropertyInfo parameter) =>
        parameter.PropertyType == typeof(SecureString) || parameter.PropertyType == typeof(PSCredential)
            ? "is a secret, and cannot be in the file. Pass it as a parameter."
        : parameter.PropertyType == typeof(ScriptBlock[]) ? "is code, and cannot be in the file. Pass it as a parameter."
        : _reserved.Contains(parameter.Name) ? "cannot be set in this section. See docs/reference/deployment-file.md."
        : null;

    // PowerShell's conversions would take '' for 0 and $true for 1, and make one string of a list.
    private object Read(PropertyInfo parameter, Ast at)
    {
        Type type = Nullable.GetUnderlyingType(parameter.PropertyType) ?? parameter.PropertyType;
        Type item = type.GetElementType() ?? type;
        TextTransformationAttribute? text = parameter.GetCustomAttribute<TextTransformationAttribute>();
        bool isSwitch = type == typeof(SwitchParameter) || type == typeof(bool),
            isTable = type.IsAssignableTo(typeof(IDictionary));
        object value = _file.Value(at, isTable ? text is { Entry: null } : !isSwitch && !item.IsPrimitive, text?.Entry);
        object[] items = value as object[] ?? [value];
        string? expected =
            isSwitch ? (value is bool ? null : "$true or $false")
            : isTable ? (value is IDictionary ? null : "a table")
            : value is object[] && !type.IsArray ? "one value, not a list"
            : item.IsPrimitive && items.Any(each => each is bool || string.IsNullOrWhiteSpace($"{each}")) ? "a number"
            : item == typeof(int) && items.Any(each => each is double number && !double.IsInteger(number)) ? "a whole number"
            : item == typeof(string) && items.Any(each => each is not string) ? "text"
            : null;
        return expected is null ? value : throw _file.Error(at, $"{_name}.{parameter.Name} must be {expected}.");
    }

    private object Bind(PropertyInfo parameter, object value, Ast? at, Func<string, string> resolve)
    {
        var engine = (EngineIntrinsics)_caller.GetVariableValue("ExecutionContext");
        try
        {
            foreach (
                ArgumentTransformationAttribute attribute in parameter.GetCustomAttributes<ArgumentTransformationAttribute>()
            )
                value = attribute.Transform(engine, value);
            value =
                value is bool flag && parameter.PropertyType == typeof(SwitchParameter)
                    ? new SwitchParameter(flag)
                    : LanguagePrimitives.ConvertTo(value, parameter.PropertyType, CultureInfo.InvariantCulture);
            foreach (ValidateArgumentsAttribute attribute in parameter.GetCustomAttributes<ValidateArgumentsAttribute>())
                Validate.Invoke(attribute, BindingFlags.DoNotWrapExceptions, null, [value, engine], null);
            if (parameter.GetCustomAttribute<LocalPathAttribute>() is not { } local)
                return value;
            return value is string[] paths
                ? Array.ConvertAll(paths, path => Locate(path, local, resolve))
                : Locate((string)value, local, resolve);
        }
        catch (Exception error) when (error is RuntimeException or InvalidCastException or ArgumentException)
        {
            throw _file.Error(at, $"{_name}.{parameter.Name}: {error.Message}");
        }
    }

    private string Locate(string path, LocalPathAttribute local, Func<string, string> resolve)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(path);
        // The cmdlet would take a name for a file if the current location has one.
        if (local.OrName && path is not ['.' or '~', ..] && !Path.IsPathRooted(path))
        {
            bool isLocal = path.Contains(':')
                ? Path.Exists(Path.Combine(resolve("."), path))
                    || (
                        path.Split('/') is [var first, _, ..]
                        && !first.AsSpan().ContainsAny('.', ':')
                        && Path.Exists(resolve(first))
                    )
                : Path.Exists(resolve(path)) || Path.Exists(FromShell(path));
            if (!isLocal)
                return path;
        }
        LocalFiles.Add(resolve(path));
        return LocalFiles[^1];
    }
}
