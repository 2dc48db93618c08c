using System.Text;
using VersionManager.Recipes.Mysql.Instance;

namespace VersionManager.Fuzzing;

#pragma warning disable CA1416 // These use nothing of Linux.

/// <summary>The parser of the MySQL recipe.</summary>
internal static class MysqlParsers
{
    public static void ReadOptions(byte[] input)
    {
        Dictionary<string, string> options = Configuration.Parse(Encoding.UTF8.GetString(input).Split('\n'));
        if (!Configuration.Parse(options.Select(option => $"--loose-{option.Key}={option.Value}")).SequenceEqual(options))
            throw new InvalidOperationException("Options are not read as they were written.");
    }
}
