// usage: gosu USER COMMAND... Replaces itself with the command, as that user.
#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <unistd.h>

int main(int count, char **arguments) {
    struct passwd *user = count > 2 ? getpwnam(arguments[1]) : NULL;
    if (user && !setgroups(0, NULL) && !setgid(user->pw_gid) && !setuid(user->pw_uid))
        execvp(arguments[2], arguments + 2);
    perror("gosu");
    return 1;
}
