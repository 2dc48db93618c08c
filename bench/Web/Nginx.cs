namespace VersionManager.Bench.Web;

/// <summary>The server behind every target: one nginx process that responds from memory.</summary>
internal static class Nginx
{
    public const string Body = "Hello, world";

    public static string[] Command(string configuration, string scratchFolder) =>
        ["/usr/sbin/nginx", "-e", "stderr", "-p", scratchFolder, "-c", configuration];

    public static string Configuration(int port) => Configuration($$"""server { listen {{port}}; return 200 "{{Body}}"; }""");

    public static string Configuration(string servers) =>
        $$"""
            daemon off;
            master_process off;
            user root;
            pid nginx.pid;
            error_log stderr;
            events {}
            http {
              access_log off;
              keepalive_requests 1000000000;
              keepalive_timeout 1h;
              client_body_temp_path temp;
              fastcgi_temp_path temp;
              proxy_temp_path temp;
              scgi_temp_path temp;
              uwsgi_temp_path temp;
              {{servers}}
            }
            """;
}
