using System.Runtime.InteropServices;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace ActorCluster.Sql.Databases;

/// <summary>Detects files that were deleted or replaced while they are open. On Unix, SQLite continues to write them, but no query sees it.</summary>
static class SqliteFiles
{
    const string Library = "e_sqlite3";

    /// <summary>The operation SQLITE_FCNTL_HAS_MOVED.</summary>
    const int HasMovedOperation = 20;

    /// <summary>Returns the path of such a file of a database that is open for writing, or null.</summary>
    public static string? FindLost(SqliteConnection connection, string path) =>
        HasMoved(connection) ? path : Array.Find(All(connection, path), each => !File.Exists(each));

    /// <summary>Returns the files of an open database. SQLite resolves symbolic links, and keeps its other files next to the target.</summary>
    public static string[] All(SqliteConnection connection, string path) =>
        [path, $"{path}.lock", $"{connection.DataSource}-wal", $"{connection.DataSource}-shm"];

    /// <summary>Only the library that has opened the connection may get its handle, and an application can choose another one.</summary>
    static bool HasMoved(SqliteConnection connection) => raw.GetNativeLibraryName() == Library
        && FileControl(connection.Handle!, database: 0, HasMovedOperation, out var hasMoved) == raw.SQLITE_OK && hasMoved != 0;

    [DllImport(Library, EntryPoint = "sqlite3_file_control")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    static extern int FileControl(SafeHandle connection, nint database, int operation, out int result);
}
