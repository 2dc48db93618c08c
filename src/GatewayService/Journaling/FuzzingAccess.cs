using System.Runtime.CompilerServices;

// The fuzzer calls the journal's writer and the redaction.
[assembly: InternalsVisibleTo("Fuzzing")]
