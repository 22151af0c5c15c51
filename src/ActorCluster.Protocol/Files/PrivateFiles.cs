using System.Runtime.Versioning;
using System.Security.AccessControl;
using System.Security.Principal;

namespace ActorCluster.Files;

/// <summary>
/// Keeps files with users' data or credentials from the other users of the machine. On Unix, the owner and the group get what the umask allows.
/// On Windows, the accounts and groups that are named in the access list keep their rights, except for those that stand for every user.
/// </summary>
static class PrivateFiles
{
    const UnixFileMode Others = UnixFileMode.OtherRead | UnixFileMode.OtherWrite | UnixFileMode.OtherExecute;
    const UnixFileMode OfFile = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.GroupWrite;
    const UnixFileMode OfDirectory = OfFile | UnixFileMode.UserExecute | UnixFileMode.GroupExecute;

    /// <summary>Creates a directory and its missing parents. Those that exist are not changed.</summary>
    public static DirectoryInfo CreateDirectory(string path)
    {
        var directory = new DirectoryInfo(path);
        if (directory.Exists) return directory;

        // .NET applies the mode only to the last directory of a path.
        if (directory.Parent is { } parent) CreateDirectory(parent.FullName);
        if (!OperatingSystem.IsWindows()) return Directory.CreateDirectory(path, OfDirectory);
        directory.Create();
        TryRestrict(path);
        return directory;
    }

    /// <summary>Creates an empty file unless it exists, and returns the path, so that any API can open it.</summary>
    public static string CreateFile(string path)
    {
        if (File.Exists(path)) return path;
        var options = new FileStreamOptions { Mode = FileMode.OpenOrCreate, Access = FileAccess.Write, Share = FileShare.None, BufferSize = 0 };
        if (!OperatingSystem.IsWindows()) options.UnixCreateMode = OfFile;
        using var file = new FileStream(path, options);
        if (OperatingSystem.IsWindows()) TryRestrict(path);
        return path;
    }

    /// <summary>Removes the rights of others from a file or a directory, if it exists.</summary>
    /// <returns>False if they remain, because another user owns it or its file system has fixed rights.</returns>
    public static bool TryRestrict(string path)
    {
        try
        {
            if (!IsOpen(path)) return true;
            if (OperatingSystem.IsWindows()) RemoveEveryUser(path);
            else File.SetUnixFileMode(path, File.GetUnixFileMode(path) & ~Others);
            return !IsOpen(path);
        }
        catch (Exception e) when (IsFailure(e))
        {
            return !Path.Exists(path);
        }
    }

    /// <summary>
    /// Restricts the product's entries in a directory that an operator or an earlier release has created. The directory itself follows only if it
    /// holds nothing else, because a setting can name one that other programs need, such as /tmp.
    /// </summary>
    /// <param name="directory">The directory, which need not exist.</param>
    /// <param name="isOwn">Returns whether the product uses an entry of that name.</param>
    /// <returns>The path of an entry that others can still reach, or null.</returns>
    public static string? RestrictExisting(string directory, Func<string, bool> isOwn)
    {
        try
        {
            if (!Directory.Exists(directory) || !IsOpen(directory)) return null;
            var isShared = !OperatingSystem.IsWindows() && File.GetUnixFileMode(directory).HasFlag(UnixFileMode.StickyBit);
            string? open = null;
            foreach (var path in Directory.EnumerateFileSystemEntries(directory))
            {
                var name = Path.GetFileName(path);
                if (!isOwn(name)) isShared |= name != "lost+found";
                else if (!TryRestrict(path)) open ??= path;
            }

            return !isShared && TryRestrict(directory) ? null : open;
        }
        catch (Exception e) when (IsFailure(e))
        {
            return directory;
        }
    }

    /// <summary>Windows reports a file system without access lists with the last two.</summary>
    static bool IsFailure(Exception e) => e is IOException or UnauthorizedAccessException or NotSupportedException or InvalidOperationException;

    static bool IsOpen(string path) =>
        OperatingSystem.IsWindows() ? RulesOf(AccessListOf(path)).Any(AllowsEveryUser) : (File.GetUnixFileMode(path) & Others) != 0;

    [SupportedOSPlatform("windows")]
    static void RemoveEveryUser(string path)
    {
        // An inherited rule cannot be removed, so the others become rules of this entry.
        var list = AccessListOf(path);
        var kept = RulesOf(list).Where(rule => !AllowsEveryUser(rule)).ToList();
        list.SetAccessRuleProtection(isProtected: true, preserveInheritance: false);
        foreach (var rule in RulesOf(list).Where(AllowsEveryUser)) list.RemoveAccessRuleSpecific(rule);
        foreach (var rule in kept) list.AddAccessRule(rule);

        // This account may have had its rights only as one of every user.
        using var account = WindowsIdentity.GetCurrent();
        var inheritance = list is DirectorySecurity ? InheritanceFlags.ContainerInherit | InheritanceFlags.ObjectInherit : InheritanceFlags.None;
        list.AddAccessRule(new(account.User!, FileSystemRights.FullControl, inheritance, PropagationFlags.None, AccessControlType.Allow));
        if (list is DirectorySecurity ofDirectory) new DirectoryInfo(path).SetAccessControl(ofDirectory);
        else new FileInfo(path).SetAccessControl((FileSecurity)list);
    }

    [SupportedOSPlatform("windows")]
    static FileSystemSecurity AccessListOf(string path) =>
        Directory.Exists(path) ? new DirectorySecurity(path, AccessControlSections.Access) : new FileSecurity(path, AccessControlSections.Access);

    [SupportedOSPlatform("windows")]
    static IEnumerable<FileSystemAccessRule> RulesOf(FileSystemSecurity list) =>
        list.GetAccessRules(includeExplicit: true, includeInherited: true, typeof(SecurityIdentifier)).Cast<FileSystemAccessRule>();

    /// <summary>The IDs are Everyone, Network, Batch, Interactive, Service, Anonymous, Authenticated Users, Users and Guests.</summary>
    [SupportedOSPlatform("windows")]
    static bool AllowsEveryUser(FileSystemAccessRule rule) => rule.AccessControlType == AccessControlType.Allow && rule.IdentityReference.Value
        is "S-1-1-0" or "S-1-5-2" or "S-1-5-3" or "S-1-5-4" or "S-1-5-6" or "S-1-5-7" or "S-1-5-11" or "S-1-5-32-545" or "S-1-5-32-546";
}
