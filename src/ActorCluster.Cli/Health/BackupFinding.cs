using System.Globalization;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Backup;

namespace ActorCluster.Cli.Health;

/// <summary>Describes the continuous backup. A backup that falls behind is a problem that the nodes report as a warning.</summary>
static class BackupFinding
{
    const string About = "backups";

    public static Finding Of(Members members) => members.Backup switch
    {
        null => new(About, $"{members.AnsweredBy} has no continuous backup, so a bad deployment or the loss of the disks cannot be undone")
        {
            Advice = "give every node the same BackupTo (docs/guides/backups.md)",
        },
        { IsDamaged: true } backup => new(About, $"the newest point in {backup.Place} cannot be restored")
        {
            Advice = "the warning backup_behind names the cause; the cluster replaces damaged files if it can write",
        },
        { RestorableMs: 0 } backup => new(About, $"{backup.Place} has no restorable point yet")
        {
            Advice = backup.Error.Length > 0 ? backup.Error : "wait for the first copy of the data",
        },
        { Error.Length: > 0 } backup => new(About, $"{AgeOf(backup)}, and the backup fails") { Advice = backup.Error },
        var backup => new(About, AgeOf(backup)),
    };

    static string AgeOf(BackupStatus backup) =>
        string.Create(CultureInfo.InvariantCulture, $"the last point in {backup.Place} is {backup.AgeMs / 1000} s old");
}
