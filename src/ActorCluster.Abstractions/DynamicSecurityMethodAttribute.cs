namespace System.Security;

/// <summary>
/// Marks a method that calls <see cref="Reflection.Assembly.GetCallingAssembly"/>. The C# compiler recognizes the attribute by its name, and sets
/// the flag with which the framework marks such methods of its own. The JIT and ReadyToRun then keep the frame of every caller. Without the flag,
/// they inline the caller or make a tail call, and the method sees the assembly of the caller's caller.
/// </summary>
[AttributeUsage(AttributeTargets.Method, Inherited = false)]
sealed class DynamicSecurityMethodAttribute : Attribute;
